"""Waits for the processes that ``nodes/unruly.py`` has noted."""

import time
from pathlib import Path

NODES = Path(__file__).parent / "nodes"


def wait_until(condition):
    """The limit only ends a test that fails."""
    for _ in range(6000):
        if condition():
            return
        time.sleep(0.01)
    raise AssertionError("it never happened")


def noted(file):
    return [int(word) for word in file.read_text().split()] if file.exists() else []


def is_running(pid):
    try:
        return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0] != "Z"
    except OSError:
        return False


def assert_all_end(file):
    assert noted(file)
    wait_until(lambda: not any(map(is_running, noted(file))))
