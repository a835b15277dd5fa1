"""Time single commands: ``python -m benchmarks.commands [TABLE ...]`` prints those tables of ``README.md``."""

from __future__ import annotations

import argparse
import re
import tempfile
from importlib.util import find_spec
from typing import Any

from benchmarks import page
from benchmarks.chang_roberts import one_order
from benchmarks.peers import Conclave

EXPLORER_ONLY = "--engine explorer"
UNIQUENESS = "--property uniqueness"
BMC = "--engine bmc --seconds 60"
TIMED = "tests/durations/elections"
CLASSIC_PROPERTIES = ("uniqueness", "termination", "recovery")

TABLES = {
    "five-nodes": [
        f"{configuration} crashes=1 --seconds 60"
        for configuration in (
            *(f"{TIMED}/{name}.py n=5" for name in ("raft", "bully", "vrrp", "prevote")),
            f"{TIMED}/prevote.py n=3",
            *(f"{name}-timed n=5" for name in ("raft", "bully", "lamport")),
            *(f"{name}-tolerant n=5" for name in ("ring", "chang-roberts", "randomized")),
        )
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
        if table == "bmc":
            print(f"The SAT solver is {'CaDiCaL' if find_spec('pysat') else 'that of Z3'}.\n")
        result = {"bmc": ["result"], "large": ["states", "bytes per state"]}.get(table, ["states"])
        result += ["unknown properties"] * table.startswith("por")
        result += ["of three properties, hold"] * (table == "five-nodes")
        print(page.head("`conclave run`", *result, "time", "processor time", "memory"))
        for command in (entry for entry in TABLES[table] if args.only in entry):
            print(_row(table, command), flush=True)
        print()


def _row(table: str, command: str) -> str:
    with tempfile.TemporaryDirectory() as directory:
        size = re.search(r"n=(\d+)", command)
        assert size is not None
        arguments = command.replace("ORDER", ",".join(map(str, one_order(int(size[1]))[0]))).split()
        report, process = Conclave().invoke([directory if argument == "DIR" else argument for argument in arguments])
    if table == "bmc":
        result = [_verdict(report)]
    else:
        result = [page.count(report["states"]) + ("" if report["complete"] else ", not all")]
        if table.startswith("por"):
            verdicts = (v for name, v in report["properties"].items() if name != "no model error")
            result.append(str(sum(verdict["verdict"] == "unknown" for verdict in verdicts)))
    if table == "five-nodes":
        result.append(str(sum(report["properties"][name]["verdict"] == "holds" for name in CLASSIC_PROPERTIES)))
    if table == "large":
        result.append("on disk" if report["on_disk"] else page.rounded(report["memory"] / report["states"]))
    costs = page.seconds(process.seconds), page.seconds(process.cpu_time), page.megabytes(process.memory)
    return page.row(f"`{command.removesuffix(' ' + BMC)}`", *result, *costs)


def _verdict(report: dict[str, Any]) -> str:
    """Describe the verdict on the one property that the command checks."""
    verdict = next(verdict for name, verdict in report["properties"].items() if name != "no model error")
    return str(verdict["verdict"]) + (f" in {len(verdict['trace'])} steps" if verdict["trace"] else "")


if __name__ == "__main__":
    main()
