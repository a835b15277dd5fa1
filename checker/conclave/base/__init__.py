"""What all other packages build on: errors, deadlines, files, processes and machines."""

import sys

if sys.platform == "win32":  # before anything is imported that Windows lacks
    print("conclave: Windows is not supported: run Conclave in WSL (wsl --install)", file=sys.stderr)
    raise SystemExit(2)
