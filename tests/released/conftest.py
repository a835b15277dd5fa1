"""The folders of the releases are data: their tests and suites are run from copies."""

from pathlib import Path

collect_ignore = [path.name for path in Path(__file__).parent.iterdir() if path.is_dir()]
