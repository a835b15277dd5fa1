"""All is said in pyproject.toml. This only mends a source whose symbolic links have become plain files.

``git clone -c core.symlinks=false`` and some programs that unpack archives make such sources.
"""

import shutil
from pathlib import Path

from setuptools import setup

TOP = Path(__file__).parent

for name in ("models", "specs", "docs", "examples"):
    link = TOP / "checker" / "conclave" / name
    if not link.is_dir():
        link.unlink(missing_ok=True)
        try:
            link.symlink_to(Path("..", "..", name), target_is_directory=True)
        except OSError:  # the file system has no links
            shutil.copytree(TOP / name, link)

changelog = TOP / "checker" / "conclave" / "CHANGELOG.md"
if changelog.read_bytes() == b"../../CHANGELOG.md":
    shutil.copyfile(TOP / "CHANGELOG.md", changelog)

setup()
