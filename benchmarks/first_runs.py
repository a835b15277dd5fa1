"""How much of the first check of a draft is no search: ``python -m benchmarks.first_runs [WORD ...]``."""

import argparse
import re
import sys
from collections.abc import Collection

from benchmarks import page
from benchmarks.process import ROOT, Failed, run
from conclave.semantics.results.election_properties import MAIN_PROPERTIES

CHECKS = (
    "hs_ring.py n=3 crashes=1",
    "hs_ring.py n=3 crashes=1 --threads 1",
    "itai_retry.py n=3 crashes=1",
    "no_random_runs_without_faults.py n=5 slow_links=0",
    "hs_ring_never_elects.py n=5 crashes=1 slow_links=0",
    "epoch_gets_a_bound.py n=2 slow_links=0",
)

_TOTAL = "in all"


def marks(output: str) -> str:
    """Return the marks of the main properties in the output of ``conclave run``, with – for one that it leaves out."""
    found = {name: mark for mark, name in re.findall(r"^ *([✓◐✗○?]) (\w+)", output, re.MULTILINE)}
    return " ".join(found.get(name, "–") for name in MAIN_PROPERTIES)


def times_outside_searches(output: str) -> tuple[dict[str, float], float]:
    """Return the seconds in the rows of ``--plan`` that have no engine, and those of the whole command."""
    plan = re.search(r"^question +engine .*", output, re.MULTILINE | re.DOTALL)
    rows = re.findall(r"^(\S+(?: \S+)*)  +([\d.]+) s$", plan[0] if plan else "", re.MULTILINE)
    times = {name: float(seconds) for name, seconds in rows}
    if _TOTAL not in times:
        raise Failed(f"the output has no plan:\n{output[-2000:]}")
    total = times.pop(_TOTAL)
    return times, total


def print_table(words: Collection[str] = ()) -> None:
    """Print a row for each check that contains one of the words, or else for all."""
    print(page.head("`conclave run`", "verdicts", "time", "processor time", "no search", "largest part of that"))
    for check in CHECKS:
        if words and not any(word in check for word in words):
            continue
        command = [sys.executable, "-m", "conclave", "run", *f"./{check} --plan".split()]
        process = run(command, ROOT / "benchmarks/drafts", allowed=(0, 1))
        times, total = times_outside_searches(process.text)
        largest = max(times, key=times.__getitem__)
        costs = page.seconds(process.seconds), page.seconds(process.cpu_time)
        share = f"{100 * sum(times.values()) / total:.0f} %"
        part = f"{largest}, {page.seconds(times[largest])}"
        print(page.row(f"`{check}`", marks(process.text), *costs, share, part), flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(prog="python -m benchmarks.first_runs", description=__doc__)
    parser.add_argument("words", nargs="*", metavar="WORD", help="measure only the checks that contain one of these")
    words = parser.parse_args().words
    for word in words:
        if not any(word in check for check in CHECKS):
            parser.error(f"no check contains {word}; the checks are: {'; '.join(CHECKS)}")
    print_table(words)


if __name__ == "__main__":
    main()
