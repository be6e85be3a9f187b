"""``python -m lab``."""

import gc
import sys

from .cli import main

# The clouds' SDKs are many objects that stay, and the collector would go through them again and again.
gc.set_threshold(50_000)
sys.exit(main())
