"""Models with bags and sets of records, which strain the compiler: ``python -m benchmarks.records``."""

import sys

from benchmarks import page
from benchmarks.peers import Conclave
from benchmarks.process import ROOT, Failed, run

LEADER_STATES = 586_504
"""The count in Lamport's paper."""
BALLOT_STATES = 1 + 5 * 4 * (2**4 + 2**5 - 1)
"""For each candidate and round: the sets of other voters, and then the nonempty sets of counted ballots."""


def _seconds(conclave: Conclave, draft: str, n: int, states: int) -> float:
    report, process = conclave.invoke([f"benchmarks/drafts/{draft}", f"n={n}"])
    verdicts = {verdict["verdict"] for verdict in report["properties"].values()}
    if verdicts != {"holds"} or report["states"] != states:
        raise Failed(f"{draft} does not hold in {states} states:\n{process.text[:2000]}")
    return process.seconds


def compare(threads: int | None = None) -> None:
    conclave = Conclave(threads=threads, mode="default")
    print(page.head("model", "states", "Conclave", "plain Python", "lead"), flush=True)

    plain = run([sys.executable, "-m", "benchmarks.plain_search"], ROOT)
    if int(plain.text) != LEADER_STATES:
        raise Failed(f"plain Python counts {plain.text.strip()} states, not {LEADER_STATES}")
    seconds = _seconds(conclave, "real_time.py", 4, LEADER_STATES)
    times = page.seconds(seconds), page.seconds(plain.seconds), f"{page.rounded(plain.seconds / seconds)}x"
    print(page.row("Lamport's Leader n=4", page.count(LEADER_STATES), *times), flush=True)

    seconds = _seconds(conclave, "ballot_box.py", 5, BALLOT_STATES)
    print(page.row("Ballot box n=5", page.count(BALLOT_STATES), page.seconds(seconds), "–", "–"))


if __name__ == "__main__":
    compare()
