"""Infrastructure for all other packages: errors, deadlines, atomic files, subprocesses and clusters.

Start with ``errors.py`` and ``deadline.py``, which are used everywhere.
"""

import sys

if sys.platform == "win32":  # before importing any module that Windows lacks
    print("conclave: Windows is not supported: run Conclave in WSL (wsl --install)", file=sys.stderr)
    raise SystemExit(2)
