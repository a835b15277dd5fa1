"""Time single commands: ``python -m benchmarks.commands [TABLE ...]`` prints those tables."""

import argparse
import re
import tempfile
from importlib.util import find_spec
from typing import Any

from benchmarks import page
from benchmarks.chang_roberts import one_order
from benchmarks.peers import Conclave
from benchmarks.process import ProcessResult
from conclave.semantics.results.election_properties import MAIN_PROPERTIES

EXPLORER_ONLY = "--engine explorer"
UNIQUENESS = "--property uniqueness"
BMC = "--engine bmc --seconds 60"
TIMED = "tests/durations/elections"
A_CRASH_AND_A_MINUTE = "crashes=1 --seconds 60"

Report = dict[str, Any]
"""The output of ``--json``."""

TABLES = {
    "five-nodes": [
        f"{configuration} {A_CRASH_AND_A_MINUTE}"
        for configuration in (
            f"{TIMED}/raft.py n=5 latency=0.05",
            f"{TIMED}/prevote.py n=5 latency=0.05",
            f"{TIMED}/prevote.py n=3 latency=0.05",
            "raft-timed n=5 latency=5 slow_links=0",
            "lamport-timed n=5 slow_links=0",
            *(f"{TIMED}/{name}.py n=5" for name in ("bully", "vrrp")),
            *(f"{name}-timed n=5" for name in ("raft", "bully", "lamport", "ring", "chang-roberts", "randomized")),
            *(f"{name}-tolerant n=5" for name in ("ring", "chang-roberts", "randomized")),
        )
    ],
    "races": [f"{TIMED}/prevote.py n=5 latency=0.05 slow_links=0 --races 9 {A_CRASH_AND_A_MINUTE}"],
    "threads": [
        f"raft-timed n=5 latency=5 crashes=1 slow_links=0 {EXPLORER_ONLY} --no-symmetry --exhaustive --seconds 20 "
        f"--threads {threads}"
        for threads in (1, 2)
    ],
    "engines": [
        f"{configuration}{options}"
        for configuration in ("franklin n=6", "lamport n=4", "bully n=4")
        for options in (f" {EXPLORER_ONLY}", " --engine por --reduced-only", "")
    ],
    "all-properties": [
        "bully n=3 crashes=1 restarts=1",
        "ring n=3 crashes=1",
        "lamport n=3 crashes=1",
        "raft n=5",
        "bully n=4 crashes=1 restarts=1 beginning=leader",
        "ring n=3 crashes=1 restarts=1",
        f"ring n=3 crashes=1 restarts=1 {EXPLORER_ONLY}",
    ],
    "large": [
        f"bully n=4 {UNIQUENESS} --threads 1",
        f"bully n=4 {UNIQUENESS} {EXPLORER_ONLY}",
        f"bully n=4 {UNIQUENESS} --threads 1 --memory 16M --disk DIR",
        f"chang-roberts n=19 identities=ORDER {UNIQUENESS} {EXPLORER_ONLY}",
    ],
    "por": [
        f"{configuration} --engine {engine}"
        for configuration in (
            "chang-roberts n=17 identities=ORDER",
            "franklin n=6",
            "lamport n=4",
            "ring n=3 crashes=1 restarts=1",
            "benchmarks/drafts/kraft.py n=3 crashes=1 max_epoch=3",
            "benchmarks/drafts/echo.py n=5",
            "benchmarks/drafts/vr.py n=4 crashes=1 wrong_suspicions=2",
            "bully n=4",
        )
        for engine in ("explorer --seconds 60", "por --reduced-only")
    ],
    "por-alone": [
        f"{configuration} {options}"
        for configuration in (
            "benchmarks/drafts/kraft.py n=4 crashes=1",
            "lamport n=4 crashes=1",
            "benchmarks/drafts/vr.py n=5 crashes=1 wrong_suspicions=1",
        )
        for options in ("--engine por --reduced-only --seconds 60", "--seconds 60")
    ],
    "cluster": [f"bully n=4 {UNIQUENESS} --cluster local --threads {parts}" for parts in (1, 2)],
    "bmc": [
        f"paxos-promise-not-on-disk n=5 crashes=1 restarts=1 --property one_value {BMC}",
        f"paxos-any-vote-taken-over n=5 --property one_value {BMC}",
        f"raft-vote-not-on-disk n=5 crashes=1 restarts=1 early_timeouts=1 {UNIQUENESS} {BMC}",
        f"lease-counted-from-answer n=5 pauses=1 {UNIQUENESS} {BMC}",
        f"bully n=3 --property termination {BMC}",
        *(
            f"benchmarks/wide.py:{arguments} {BMC}"
            for arguments in (
                "WideRing n=3 crashes=1 --property agreement",
                f"WideBully n=3 crashes=1 restarts=1 {UNIQUENESS}",
                f"WideBully n=2 crashes=1 most=5000 {UNIQUENESS}",
                "WideListRing n=3 crashes=1 --property agreement",
                "WideGarciaMolina n=3 wrong_suspicions=1 --property validity",
                f"ForetoldRandomized n=2 numbers=1000 crashes=1 restarts=1 {UNIQUENESS}",
                "ForetoldItaiRodeh n=3 numbers=1000 losses=1 --property agreement",
            )
        ),
    ],
}


def main() -> None:
    parser = argparse.ArgumentParser(prog="python -m benchmarks.commands", description="What single commands take.")
    parser.add_argument("tables", nargs="*", metavar="TABLE", help=f"of {', '.join(TABLES)} (default: all)")
    parser.add_argument("--only", default="", help="commands that contain this")
    args = parser.parse_args()
    if not set(args.tables) <= set(TABLES):
        parser.error(f"the tables are {', '.join(TABLES)}")
    for table in args.tables or TABLES:
        print_table(table, args.only)
        print()


def print_table(table: str, only: str = "") -> None:
    """Print a row for each command that contains ``only``, as soon as it is measured."""
    if table == "bmc":
        print(f"The SAT solver is {'CaDiCaL' if find_spec('pysat') else 'that of Z3'}.\n")
    columns = _COLUMNS.get(table, {"states": _states})
    print(page.head("`conclave run`", *columns, "time", "processor time", "memory"))
    for command in (entry for entry in TABLES[table] if only in entry):
        report, process = _run(command)
        results = (cell(report) for cell in columns.values())
        costs = page.seconds(process.seconds), page.seconds(process.cpu_time), page.megabytes(process.memory)
        shown = command.removesuffix(f" {BMC}").removesuffix(f" {A_CRASH_AND_A_MINUTE}")
        print(page.row(f"`{shown}`", *results, *costs), flush=True)


def _run(command: str) -> tuple[Report, ProcessResult]:
    """``ORDER`` stands for an order of identities, and ``DIR`` for an empty directory."""
    size = re.search(r"n=(\d+)", command)
    assert size is not None
    arguments = command.replace("ORDER", ",".join(map(str, one_order(int(size[1]))[0]))).split()
    with tempfile.TemporaryDirectory() as directory:
        return Conclave().invoke([directory if argument == "DIR" else argument for argument in arguments])


def _states(report: Report) -> str:
    return page.count(report["states"]) + ("" if report["complete"] else ", not all")


def _bytes_per_state(report: Report) -> str:
    return "on disk" if report["on_disk"] else page.rounded(report["memory"] / report["states"])


def _unknown_properties(report: Report) -> str:
    verdicts = (verdict for name, verdict in report["properties"].items() if name != "no model error")
    return str(sum(verdict["verdict"] == "unknown" for verdict in verdicts))


def _main_verdicts(report: Report) -> str:
    marks = {"holds": "✓", "unknown": "?"}
    verdicts = (report["properties"][name] for name in MAIN_PROPERTIES)
    return " ".join("◐" if one.get("bounded_by") else marks.get(one["verdict"], "✗") for one in verdicts)


def _races(report: Report) -> str:
    """Return the number of races up to which none of the unknown main properties is violated."""
    verdicts = (report["properties"][name] for name in MAIN_PROPERTIES)
    trials = (trial for verdict in verdicts for trial in verdict.get("tried", ()))
    return str(min((trial["count"] for trial in trials if trial["kind"].startswith("races")), default="–"))


def _states_per_second(report: Report) -> str:
    return page.count(round(report["states"] / report["seconds"]["search"] / 1000) * 1000)


def _verdict(report: Report) -> str:
    """Describe the verdict on the one property that the command checks."""
    verdict = next(verdict for name, verdict in report["properties"].items() if name != "no model error")
    return str(verdict["verdict"]) + (f" in {len(verdict['trace'])} steps" if verdict["trace"] else "")


_OF_REDUCTIONS = {"states": _states, "unknown properties": _unknown_properties}
_COLUMNS = {
    "five-nodes": {"states": _states, "verdicts": _main_verdicts},
    "races": {"verdicts": _main_verdicts, "races": _races},
    "threads": {"zones per second": _states_per_second},
    "engines": _OF_REDUCTIONS,
    "por": _OF_REDUCTIONS,
    "por-alone": _OF_REDUCTIONS,
    "large": {"states": _states, "bytes per state": _bytes_per_state},
    "bmc": {"result": _verdict},
}

if __name__ == "__main__":
    main()
