# The commands of the README. Nothing here needs root.
#
#   make demo        bring the example up in the lab: preview, up, outputs, a second preview without a change
#   make test        lint, types, the site's links, and all tests that need the engine and talosctl
#   make test-real   the tests that hold our output against other people's real tools and servers
#   make test-python the tests that need no tool, with PYTHON=python3.14 say
#   make sweeps      faults, bad input, updates and secrets, a sample of each, with SEED=2 another one; the last lines say what held
#   make bench       the benchmarks
#   make schema      components/schema.json anew, the package as other languages see it
#   make site        the documentation as a site, in build/site, its links checked
#   make fleet       previews of all clusters in examples/fleet, some at once
#   make docs        the pages, schema and drawing that are made from the program's own types and settings, anew
#   make lock        requirements.lock and what is made of it anew, after a pin has changed
#   make audit       look the locked packages up among the known vulnerabilities (needs the internet); audit-npm those of npm
#   make sbom        dist/sbom.cdx.json, the locked Python packages with their hashes
#   make clean-lab   forget the lab's stacks and clouds
#   make setup       only the virtual environment and the tools

SHELL := /bin/bash
.SHELLFLAGS := -eu -o pipefail -c
.DEFAULT_GOAL := help

# The first Python that is new enough.
PYTHON ?= $(shell for p in python3 python3.14 python3.13 python3.12 python3.11; do \
	command -v $$p >/dev/null && $$p -c 'import sys; sys.exit(sys.version_info < (3, 11))' 2>/dev/null && echo $$p && break; done)

# Images of Python set it, and then every one of the many processes compiles the clouds' SDKs anew.
unexport PYTHONDONTWRITEBYTECODE

VENV := .venv
STAMP := $(VENV)/.stamp
BIN := $(VENV)/bin

# Processes of `make test`: much of what they do is waiting, so that three keep two cores busy. Larger machines take four.
WORKERS := $(shell echo $$(( $$(getconf _NPROCESSORS_ONLN) > 2 ? 4 : 3 )))

.PHONY: help docs setup venv tools tools-real demo test test-python test-real sweeps bench lint format schema site fleet lock audit audit-npm sbom clean-lab

help:
	@sed -n 's/^#   //p' Makefile

venv: $(STAMP)
	@:

$(STAMP): requirements.lock pyproject.toml
	@[ -n "$(PYTHON)" ] || { echo "Python 3.11 or newer is needed: https://www.python.org/downloads/" >&2; exit 1; }
	@$(PYTHON) -m venv $(VENV) || { echo "Python's venv module is needed (Debian and Ubuntu: apt install python3-venv)" >&2; exit 1; }
	@echo "installing the Python packages into $(VENV); usually a minute"
	@# Compiling every module of the clouds' SDKs takes longer than the few that are used are worth.
	$(BIN)/python -m pip install --quiet --disable-pip-version-check --no-compile --require-hashes -r requirements.lock
	@# Built by the setuptools of the lock, and not by one that pip would fetch. It warns of every editable installation.
	PYTHONWARNINGS=ignore::UserWarning $(BIN)/python -m pip install --quiet --disable-pip-version-check --no-compile --no-deps \
		--no-build-isolation -e .
	@touch $@

tools:
	@[ -n "$(PYTHON)" ] || { echo "Python 3.11 or newer is needed: https://www.python.org/downloads/" >&2; exit 1; }
	@$(PYTHON) -m lab.tools

# The tools need nothing of the virtual environment: both are made at the same time.
setup:
	@$(MAKE) --no-print-directory tools & tools=$$!; \
	trap 'kill $$tools 2>/dev/null || true' EXIT; \
	$(MAKE) --no-print-directory venv; \
	wait $$tools; trap - EXIT

demo: setup
	@$(BIN)/python -m lab demo

lint: venv
	$(BIN)/ruff format --check .
	$(BIN)/ruff check .
	$(BIN)/mypy

format: venv
	$(BIN)/ruff format .
	$(BIN)/ruff check --fix .

schema: venv
	$(BIN)/python -m hybrid_talos.component_host > components/schema.json.new
	mv components/schema.json.new components/schema.json

test: setup lint site
	@# A file's tests stay together: those of the lab share one folder with its clouds. They come first, and the short ones fill up.
	$(BIN)/python -m pytest tests/lab tests/settings tests/unit tests/schema \
		-n $(WORKERS) --dist loadfile --no-loadscope-reorder --durations 25

# The tiers that need no tool, for a Python other than the usual one: make test-python PYTHON=python3.14 VENV=.venv-3.14
test-python: venv
	$(BIN)/python -m pytest tests/settings tests/unit tests/schema -n auto --maxprocesses 4 --dist loadfile

# Servers and a provider that only the tests of this tier need; they share the compiler's cache with the others.
tools-real: setup
	@$(PYTHON) -m lab.real_tools

test-real: tools-real
	$(BIN)/python -m pytest -m real --durations 25

docs: venv
	$(BIN)/python -m stacks.settings_page > docs/settings.md
	$(BIN)/python -m stacks.settings_schema > docs/settings.schema.json
	$(BIN)/python -m stacks.flags_page > docs/autoscaler-flags.md
	$(BIN)/python -m stacks.topology Pulumi.dev.yaml > docs/topology.svg

# The pages keep their places beside each other, so that their links hold here and there. The list in docs/README.md is the
# navigation; what it lacks comes last.
site: venv
	rm -rf build/pages
	mkdir -p build/pages/components
	cp -R README.md CHANGELOG.md Pulumi.yaml Pulumi.dev.yaml docs examples build/pages
	cp components/schema.json build/pages/components
	{ sed -e '1,/<!--nav-->/d' -e 's,](,](docs/,' -e 's,(docs/\.\./,(,' docs/README.md; printf -- '- [All pages](docs/README.md)\n- More\n    - docs/*.md\n'; } \
		> build/pages/SUMMARY.md
	$(BIN)/zensical build --clean --strict
	@# Pages may link to the folder of an example: its files are listed there.
	@cd build/site/examples; for folder in *; do \
		files=$$(ls $$folder | sed 's,.*,<li><a href="&">&</a>,'); echo "<h1>$$folder</h1><ul>$$files</ul>" > $$folder/index.html; \
	done

# With FLEET="berlin lagos --at-once 2" for some of them.
fleet: venv
	@$(BIN)/python examples/fleet/fleet.py $(FLEET)

# The same sample every time, whatever the environment says: what lands must not fail by chance.
SEED := 1
sweeps: setup
	$(BIN)/python -m sweeps --seed $(SEED)

bench: setup
	$(BIN)/python -m bench

# One file for every supported Python, with the hash of each file that an index may serve for a version.
lock: venv
	$(BIN)/uv pip compile --quiet --universal --python-version 3.11 --generate-hashes --custom-compile-command "make lock" \
		--no-emit-package pulumi-hybrid-talos --output-file requirements.lock requirements-dev.txt
	@# The same versions for the plugin of programs in other languages, whose pip takes no hashes beside a folder.
	{ echo '# Made by `make lock` out of requirements.lock.'; sed -n 's/^\([A-Za-z0-9].*\) \\$$/\1/p' requirements.lock; } > components/constraints.txt
	@touch $(STAMP)
	$(BIN)/python -m pip install --quiet --disable-pip-version-check --no-compile --require-hashes -r requirements.lock
	@# pyrage says its licence in a file alone, which pip-licenses does not read.
	{ printf '# Licences of the Python packages\n\n'; \
	  printf 'What `requirements.lock` installs on Linux, tools of development too; made by `make lock`.\n\n'; \
	  $(BIN)/pip-licenses --format markdown --from mixed --no-version --with-system --ignore-packages pulumi-hybrid-talos \
		| sed '/^| pyrage /s/UNKNOWN/MIT    /'; } > docs/licences.md

# Without --strict a package that could not be looked up counts as one without a vulnerability.
audit: venv
	@echo "This needs the internet: a mirror of packages knows no advisories, and calls every package not found."
	$(BIN)/pip-audit --strict --require-hashes --disable-pip -r requirements.lock

# Tools of tests and benchmarks, so that only grave ones stop it.
audit-npm:
	@echo "This needs the internet: a mirror of packages may refuse the question."
	@status=0; for lock in lab/tools/*/package-lock.json; do \
		echo "$$lock"; npm audit --prefix "$${lock%/*}" --package-lock-only --audit-level high || status=1; \
	done; exit $$status

sbom: venv
	@mkdir -p dist
	@# It warns that a lock does not say who needs whom.
	PYTHONWARNINGS=ignore::UserWarning $(BIN)/cyclonedx-py requirements --pyproject pyproject.toml --output-reproducible \
		--output-file dist/sbom.cdx.json requirements.lock
	@echo "written: dist/sbom.cdx.json"

clean-lab:
	rm -rf .lab
