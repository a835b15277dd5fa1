"""Breaks random conditions of the code that proofs trust, and reports the mutants that survive the default tests."""

import argparse
import sys
from pathlib import Path
from tempfile import TemporaryDirectory

from tests.mutation.checkout import PACKAGE, ROOT, Checkout
from tests.mutation.mutants import Mutant, drawn, mutants_in, trusted_files
from tests.mutation.recording import Recording, record
from tests.mutation.trials import Trials

_RECORDING = "recording.json"


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser("python -m tests.mutation", description=__doc__)
    parser.add_argument("--seed", type=int, default=0, help="chooses the order of the conditions (default: 0)")
    parser.add_argument("--count", type=_natural, default=20, help="how many conditions to break (default: 20)")
    parser.add_argument("--skip", type=_natural, default=0, help="leave out the first conditions of this order")
    parser.add_argument("--files", nargs="+", metavar="PATH", default=[""], help="draw only below these in the package")
    parser.add_argument("--only", nargs="+", metavar="NAME", help="try these mutants of an earlier report")
    parser.add_argument("--tests", nargs="+", metavar="PATH", default=[], help="use the default tests of these paths")
    parser.add_argument("--seconds", type=_natural, default=5, help="processor time of a mutant's tests (default: 5)")
    parser.add_argument("--keep", type=Path, metavar="FOLDER", help="keep the copy and the recording in a new folder")
    parser.add_argument("--reuse", type=Path, metavar="FOLDER", help="take the copy and the mutants that were kept")
    parser.add_argument("--list", action="store_true", help="print the mutants, and run no test")
    return parser


def _natural(text: str) -> int:
    if not text.isdecimal():
        raise argparse.ArgumentTypeError(f"give a whole number of at least 0, not {text}")
    return int(text)


def _check_folders(parser: argparse.ArgumentParser, options: argparse.Namespace) -> None:
    if options.keep and (options.keep.exists() or options.keep.resolve().is_relative_to(ROOT)):
        parser.error(f"--keep needs a new folder outside of the checkout, not {options.keep}")
    if options.reuse and not (options.reuse / _RECORDING).exists():
        parser.error(f"{options.reuse} has no recording: make one with --keep")
    if options.reuse and (options.keep or options.tests or options.seed):
        parser.error("--reuse takes the mutants and the tests of the recording: leave out --keep, --tests and --seed")


def _chosen(parser: argparse.ArgumentParser, options: argparse.Namespace) -> list[Mutant]:
    paths = tuple(options.files)
    if options.reuse:
        known = order = [
            one for one in Recording.load(options.reuse / _RECORDING).mutants if one.file.startswith(paths)
        ]
    else:
        files = (file for file in trusted_files(ROOT / PACKAGE) if file.startswith(paths))
        known = [one for file in files for one in mutants_in((ROOT / PACKAGE / file).read_text("utf-8"), file)]
        order = drawn(known, options.seed)

    if options.only is None:
        if not (mutants := order[options.skip :][: options.count]):
            parser.error("no condition is left: give a lower --skip, a higher --count, or --files that are trusted")
        return mutants
    by_name = {mutant.name: mutant for mutant in known}
    if unknown := [name for name in options.only if name not in by_name]:
        parser.error(f"there is no mutant {unknown[0]}: its condition may have changed, so draw again")
    return [by_name[name] for name in options.only]


def _survivors(folder: Path, mutants: list[Mutant], options: argparse.Namespace) -> list[str]:
    checkout = Checkout(folder)
    if options.reuse:
        checkout.restore()
    else:
        checkout.create()
        record(checkout, mutants, options.tests).save(folder / _RECORDING)
    recording = Recording.load(folder / _RECORDING)
    for test in recording.failed:
        print(f"Left out, since it fails without a mutant: {test}", file=sys.stderr)
    print(f"{len(recording.seconds)} tests pass, in {sum(recording.seconds.values()):.0f} s of processor time.")

    trials = Trials(checkout, recording, options.seconds)
    survivors = []
    for mutant in mutants:
        is_caught, reason = trials.outcome(mutant)
        print(f"{'caught  ' if is_caught else 'SURVIVED'} {mutant}\n         {reason}", flush=True)
        if not is_caught:
            survivors.append(mutant.name)
    return survivors


def main() -> int:
    """Return the exit status, which is 1 if a mutant survives."""
    parser = _parser()
    options = parser.parse_args()
    _check_folders(parser, options)
    mutants = _chosen(parser, options)
    if options.list:
        print(*mutants, sep="\n")
        return 0

    with TemporaryDirectory(prefix="conclave-mutants-") as scratch:
        survivors = _survivors(Path(options.reuse or options.keep or scratch).resolve(), mutants, options)
    print(f"{len(survivors)} of {len(mutants)} mutants survive.")
    if survivors:
        print("To try them again: --only", *survivors)
    return int(bool(survivors))


if __name__ == "__main__":
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit("Interrupted.")
