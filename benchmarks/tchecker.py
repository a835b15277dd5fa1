"""Real durations beside TChecker: ``python -m benchmarks.tchecker``, with ``tck-reach`` on the ``PATH``.

Both tools check uniqueness with one crash and no stall, from source to verdict. It fails unless their verdicts agree.
"""

import argparse
import shutil
import tempfile
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from benchmarks import automata, page
from benchmarks.peers import Conclave
from benchmarks.process import ROOT, Failed, run

PROGRAM = "tck-reach"
_ALGORITHM = "aLU-covreach"
_VRRP_PRIORITIES = (200, 100, *range(50, 0, -4))
_MINUTE = 60
_TIMED_OUT = 124
"""The exit status of ``timeout``."""


@dataclass(frozen=True)
class Case:
    """One question: the arguments of ``conclave run``, the source for TChecker, and the right verdict."""

    name: str
    arguments: str
    source: Callable[[], str]
    verdict: str = "holds"


@dataclass(frozen=True)
class Answer:
    verdict: str
    zones: int
    seconds: float
    has_hulls: bool = False


def heartbeat(n: int, latency: int = 7, verdict: str = "holds") -> Case:
    source = partial(automata.ranked, [300 + 250 * i for i in range(n)], 100, latency, announces=False)
    return Case(f"Heartbeat n={n}", f"benchmarks/drafts/heartbeat.py n={n} latency={latency}", source, verdict)


def vrrp(n: int, latency: int = 5, verdict: str = "holds") -> Case:
    timeouts = [3000 + round(1000 * (256 - priority) / 256) for priority in _VRRP_PRIORITIES[:n]]
    source = partial(automata.ranked, timeouts, 1000, latency, announces=True)
    return Case(f"VRRP n={n}, latency {latency}", f"benchmarks/drafts/vrrp.py n={n} latency={latency}", source, verdict)


def raft(n: int, terms: int) -> Case:
    etcd = {"period": 100, "shortest": 1000, "longest": 2000, "latency": 5}
    settings = " ".join(f"{name}={value}" for name, value in etcd.items())
    source = partial(automata.raft, n, terms, slots=2, **etcd)
    return Case(f"Raft n={n}, TChecker up to term {terms}", f"raft-timed n={n} {settings}", source)


CASES = (
    *(heartbeat(n) for n in (5, 6, 7, 8)),
    vrrp(3, latency=97),
    vrrp(3, latency=98, verdict="violated"),
    vrrp(7),
    raft(3, terms=3),
    raft(4, terms=1),
)


def ask_conclave(case: Case, threads: int | None = 1, seconds: int | None = None) -> Answer:
    arguments = [*case.arguments.split(), "crashes=1", "slow_links=0", "--property", "uniqueness"]
    if seconds is not None:
        arguments += ["--seconds", str(seconds)]
    report, process = Conclave(threads=threads, mode="default").invoke(arguments)
    uniqueness = report["properties"]["uniqueness"]
    return Answer(uniqueness["verdict"], report.get("states") or 0, process.seconds, "hulls" in uniqueness["scope"])


def ask_tchecker(case: Case, algorithm: str = _ALGORITHM, seconds: int | None = None) -> Answer:
    """Run TChecker. A link that overflows confirms neither verdict."""
    label = "bad" if case.verdict == "holds" else "two"
    with tempfile.TemporaryDirectory() as directory:
        (file := Path(directory) / "model.tck").write_text(case.source())
        limit = [] if seconds is None else ["timeout", str(seconds)]
        process = run([*limit, PROGRAM, "-a", algorithm, "-s", "bfs", "-l", label, str(file)], ROOT, (0, _TIMED_OUT))
    if seconds is not None and process.seconds >= seconds:
        return Answer("unknown", 0, process.seconds)
    facts = dict(line.partition(" ")[::2] for line in process.text.splitlines())
    if "REACHABLE" not in facts:
        raise Failed(f"{case.name}: TChecker gives no verdict:\n{process.text[-2000:]}")
    return Answer("violated" if facts["REACHABLE"] == "true" else "holds", int(facts["STORED_STATES"]), process.seconds)


def format_row(case: Case, ours: Answer, theirs: Answer) -> str:
    """Raise ``Failed`` unless both verdicts are right."""
    if {ours.verdict, theirs.verdict} != {case.verdict}:
        raise Failed(f"{case.name}: expected {case.verdict}; Conclave: {ours.verdict}, TChecker: {theirs.verdict}")
    zones = page.count(ours.zones) + (" hulls" if ours.has_hulls else ""), page.count(theirs.zones)
    times = page.seconds(ours.seconds), page.seconds(theirs.seconds)
    return page.row(case.name, case.verdict, *zones, *times, f"{page.rounded(theirs.seconds / ours.seconds)}x")


def require_program() -> None:
    if shutil.which(PROGRAM) is None:
        raise Failed(f"{PROGRAM} is not on the PATH; benchmarks/README.md says where to get it")


def compare(only: str = "", threads: int = 1, algorithm: str = _ALGORITHM) -> None:
    require_program()
    ask_conclave(raft(3, terms=1), threads)  # fills the cache of search kernels
    print(page.head("model", "uniqueness", "zones, Conclave", "zones, TChecker", "Conclave", "TChecker", "lead"))
    for case in (case for case in CASES if only in case.name):
        print(format_row(case, ask_conclave(case, threads), ask_tchecker(case, algorithm)), flush=True)


def largest_decided(family: Callable[[int], Case], ask: Callable[..., Answer], sizes: range) -> str:
    """Describe the last of the numbers of nodes that a tool decides within a minute."""
    largest = f"below {sizes.start}"
    for n in sizes:
        answer = ask(family(n), seconds=_MINUTE)
        if answer.verdict == "unknown" or answer.seconds > _MINUTE:
            return largest
        if answer.verdict != family(n).verdict:
            raise Failed(f"{family(n).name}: expected {family(n).verdict}, found {answer.verdict}")
        largest = f"{n}, in {page.seconds(answer.seconds)}"
    return f"{largest}; no more were tried"


def compare_largest() -> None:
    require_program()
    print(page.head("model", "largest n, Conclave", "largest n, TChecker"))
    for name, family, most in (("Heartbeat", heartbeat, 20), ("VRRP", vrrp, len(_VRRP_PRIORITIES))):
        sizes = range(7, most + 1)
        print(page.row(name, *(largest_decided(family, ask, sizes) for ask in (ask_conclave, ask_tchecker))))


def main() -> None:
    parser = argparse.ArgumentParser(prog="python -m benchmarks.tchecker", description="Conclave beside TChecker.")
    parser.add_argument("--only", default="", help="models whose names contain this")
    parser.add_argument("--threads", type=int, default=1, help="threads of Conclave (default: 1, like TChecker)")
    algorithms = _ALGORITHM, "covreach", "concur19"
    parser.add_argument("--algorithm", choices=algorithms, default=_ALGORITHM, help="TChecker's (default: %(default)s)")
    args = parser.parse_args()
    if not any(args.only in case.name for case in CASES):
        parser.error(f"--only {args.only}: the models are {'; '.join(case.name for case in CASES)}")
    compare(args.only, args.threads, args.algorithm)


if __name__ == "__main__":
    main()
