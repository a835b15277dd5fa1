"""Compare Conclave with SPIN, Rumur and TLC: ``python -m benchmarks`` prints all columns, and ``--brief`` a few.

Each checker is timed from model source to verdict. The checkers alternate, and the tables show medians. All must report
the same numbers of states and transitions, except under partial-order reduction.
"""

import argparse
import sys

from benchmarks import brief, page, records
from benchmarks.breadth.jobs import JOBS
from benchmarks.breadth.table import print_table as print_breadth
from benchmarks.cases import BENCHMARKS, RECORDED_LEADS
from benchmarks.peers import PEERS, Checker, Conclave
from benchmarks.rounds import TIME_BUDGET_SECONDS, Results, measure


def main() -> int:
    """Run the selected benchmarks. Return 1 if any counts differ."""
    args = _parse_arguments()
    if args.breadth:
        print(f"{page.machine()}.\n")
        print_breadth(args.only, args.beside or sys.executable)
        return 0

    cases = [case for case in BENCHMARKS if args.only in case.name and (not args.guard or case.name in RECORDED_LEADS)]
    if args.brief or args.guard:
        print(f"{page.machine()}.")
        table = brief.compare(cases, args.repeat, args.threads, args.beside, args.best)
        if args.guard:
            return brief.guard(cases, table)
        if not args.only:
            print()
            records.compare(args.threads)
        return 0

    conclaves = [Conclave(threads=args.threads)]
    conclaves += [Conclave(f"Conclave {mode}", threads=args.threads, mode=mode) for mode in ("reduced", "default")]
    if args.beside:
        conclaves.append(Conclave("other Conclave", args.beside, args.threads))
    checkers: list[Checker] = []
    for checker in (*conclaves, *(peer for peer in PEERS if not args.peer or peer.name in args.peer)):
        if checker.missing():
            print(f"{checker.name} is left out: {checker.missing()} is not installed", file=sys.stderr)
        else:
            checkers.append(checker)
    for conclave in (conclave for conclave in conclaves if conclave in checkers and not conclave.reduces):
        conclave.warm_up()
    print(f"{page.machine()}. {'; '.join(dict.fromkeys(checker.version() for checker in checkers))}.\n")
    print(page.head("model", *(checker.name for checker in checkers)), flush=True)
    results = []
    for case in cases:
        results.append(measure(case, checkers, args.repeat))
        print(page.row(case.name, *(_format_times(checker.name, results[-1]) for checker in checkers)), flush=True)
    reducers = ("Conclave reduced", "SPIN reduced")
    columns = "states", "transitions", *(f"states, {name}" for name in reducers), "memory, Conclave", "SPIN"
    print("\n" + page.head("model", *columns))
    for case, result in zip(cases, results, strict=True):
        counts = ["–" if case.needs_reduction else page.count(count) for count in (case.states, case.transitions)]
        counts += [page.count(result[name].states) if name in result else "–" for name in reducers]
        memory = [page.megabytes(result[name].memory) if name in result else "–" for name in ("Conclave", "SPIN")]
        print(page.row(case.name, *counts, *memory))
    return 0


def _parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m benchmarks", description="Conclave beside other checkers.")
    parser.add_argument(
        "--repeat", type=int, default=3, help=f"rounds (3); a checker stops after {TIME_BUDGET_SECONDS} s on one model"
    )
    parser.add_argument("--threads", type=int, help="threads of Conclave (default: all cores)")
    parser.add_argument("--only", default="", help="rows whose names contain this")
    names = [peer.name for peer in PEERS]
    parser.add_argument("--peer", choices=names, action="append", help="only this peer (may be repeated)")
    parser.add_argument("--beside", metavar="PYTHON", help="also the Conclave that this interpreter has installed")
    parser.add_argument(
        "--guard", action="store_true", help="--brief on four models; fail if a third of a recorded lead is lost"
    )
    parser.add_argument("--brief", action="store_true", help="only the default engine and SPIN reduced")
    parser.add_argument("--best", action="store_true", help="with --brief: also the best single engine")
    parser.add_argument(
        "--breadth", action="store_true", help="time every command at two sizes; with --beside, of that Conclave alone"
    )
    args = parser.parse_args()
    if args.repeat < 1:
        parser.error("--repeat must be at least 1")
    rows = [row.name for row in (JOBS if args.breadth else BENCHMARKS)]
    if not any(args.only in name for name in rows):
        parser.error(f"--only {args.only}: the rows are {'; '.join(rows)}")
    return args


def _format_times(name: str, results: Results) -> str:
    """Format wall-clock and processor time. A peer's are also multiples of Conclave's, reduced if the peer is.

    The cell of the default engine has the time of the faster SPIN as a multiple of its own.
    """
    if name not in results:
        return "–"
    is_reduced = name.endswith("reduced") and "Conclave reduced" in results
    baseline = results.get("Conclave reduced" if is_reduced else "Conclave")
    measured = results[name]
    if name == "Conclave default":
        spins = [results[spin].seconds for spin in ("SPIN", "SPIN reduced") if spin in results]
        lead = f", SPIN {page.rounded(min(spins) / measured.seconds)}x" if spins else ""
        return f"{page.seconds(measured.seconds)} ({page.seconds(measured.cpu_time)}){lead}"
    if baseline is None or measured is baseline:
        return f"{page.seconds(measured.seconds)} ({page.seconds(measured.cpu_time)})"
    ratios = page.rounded(measured.seconds / baseline.seconds), page.rounded(measured.cpu_time / baseline.cpu_time)
    return f"{page.seconds(measured.seconds)}, {ratios[0]}x ({ratios[1]}x)"


if __name__ == "__main__":
    sys.exit(main())
