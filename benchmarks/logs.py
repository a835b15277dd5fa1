"""Time ``conclave explain``: ``python -m benchmarks.logs`` prints its processor time for long logs of each format."""

import argparse
import tempfile
import time
from pathlib import Path

from benchmarks import page
from benchmarks.process import Failed
from tests.systems.logs.explained_files import explained_lines
from tests.systems.logs.long_logs import FORMATS, elections


def _seconds(system: str, count: int) -> float:
    lines = elections(system, count)
    with tempfile.TemporaryDirectory() as folder:
        started = time.process_time()
        if not explained_lines(system, lines, Path(folder)).is_explained:
            raise Failed(f"the logs of {system} are not explained")
        return time.process_time() - started


def main() -> None:
    parser = argparse.ArgumentParser(prog="python -m benchmarks.logs", description=__doc__)
    parser.add_argument("--elections", type=int, default=1000, help="among three members (1000)")
    args = parser.parse_args()

    print(f"{page.machine()}\n\n{page.head('format', 'processor time')}")
    for system in FORMATS:
        print(page.row(system, page.seconds(_seconds(system, args.elections))), flush=True)


if __name__ == "__main__":
    main()
