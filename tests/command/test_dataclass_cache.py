"""The command compiles the methods of its own dataclasses once, and gives the same result with and without them."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

COUNTING = """
import sys
from conclave.command.main import main
sys.addaudithook(lambda event, args: event == "compile" and "__create_fn__" in str(args[0]) and print(file=sys.stderr))
main()
"""


def compiled_methods(cache: Path) -> tuple[int, bytes]:
    """Return how many methods ``conclave list`` compiles, and what it prints."""
    environment = {**os.environ, "CONCLAVE_CACHE_DIR": str(cache), "TMPDIR": str(cache)}
    done = subprocess.run([sys.executable, "-c", COUNTING, "list"], env=environment, capture_output=True, check=True)
    return len(done.stderr), done.stdout


def test_methods_are_compiled_once_unless_the_cache_is_damaged(tmp_path: Path) -> None:
    count, output = compiled_methods(tmp_path)
    later_count, later_output = compiled_methods(tmp_path)
    assert later_count < count / 10 and later_output == output
    (path,) = tmp_path.glob("dataclasses-*")
    path.write_bytes(path.read_bytes()[:-1])
    assert compiled_methods(tmp_path) == (count, output)
