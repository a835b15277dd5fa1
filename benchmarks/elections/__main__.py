"""Which drafts ``every-n`` proves without a lemma: ``python -m benchmarks.elections``."""

import argparse
import json
import sys
from dataclasses import dataclass

from benchmarks import page
from benchmarks.elections import DRAFTS, UNSEEN, Draft
from benchmarks.process import ROOT, Failed, run

TARGET_SECONDS = 15
UNSEEN_SECONDS = 30


@dataclass(frozen=True)
class Answer:
    """The verdict on uniqueness, and its processor time."""

    verdict: str
    seconds: float

    def __str__(self) -> str:
        return f"{self.verdict}, {page.seconds(self.seconds)}"


def ask(draft: Draft, arguments: str) -> Answer:
    command = [sys.executable, "-m", "conclave", "run", str(draft.path), *arguments.split()]
    process = run([*command, "--property", "uniqueness", "--threads", "1", "--json"], ROOT, (0, 1, 2))
    if "{\n" not in process.text:
        return Answer("refused", process.cpu_time)
    result = json.JSONDecoder().raw_decode(process.text, process.text.index("{\n"))[0]
    if "properties" not in result:
        return Answer("refused", process.cpu_time)
    return Answer(result["properties"]["uniqueness"]["verdict"], process.cpu_time)


def explore(drafts: list[Draft], seconds: float) -> None:
    """Confirm with the explorer that each draft is right with three nodes, and that its variant is wrong."""
    options = f"--engine explorer --seconds {seconds}"
    for draft in drafts:
        right = ask(draft, f"n=3 {options}")
        wrong = ask(draft, f"n={draft.nodes} {draft.mistake} {options}")
        print(page.row(f"`{draft.name}`", str(right), f"`n={draft.nodes} {draft.mistake}`", str(wrong)), flush=True)
        if (right.verdict, wrong.verdict) != ("holds", "violated"):
            raise Failed(f"the explorer does not confirm {draft.name}")


def prove(drafts: list[Draft], seconds: float, with_variants: bool, target: float) -> None:
    options = f"--engine every-n --seconds {seconds}"
    proved = 0
    for draft in drafts:
        right = ask(draft, options)
        wrong = ask(draft, f"{draft.mistake} {options}") if with_variants else None
        print(page.row(f"`{draft.name}`", str(right), f"`{draft.mistake}`", str(wrong or "–")), flush=True)
        if right.verdict == "violated" or (wrong and wrong.verdict == "holds"):
            raise Failed(f"every-n gives a wrong verdict on {draft.name}")
        proved += right.verdict == "holds" and right.seconds <= target
    print(f"\n{proved} of {len(drafts)} are proved within {target} processor seconds each")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("names", nargs="*", help="only these drafts, such as vote")
    parser.add_argument("--unseen", action="store_true", help="take the drafts that the prover is not tuned to")
    parser.add_argument("--explore", action="store_true", help="confirm drafts and variants with the explorer")
    parser.add_argument("--right-only", action="store_true", help="try no proof of the wrong variants")
    parser.add_argument("--seconds", type=float, default=60, help="the time limit of each check")
    args = parser.parse_args()
    by_name = {draft.name: draft for draft in (UNSEEN if args.unseen else DRAFTS)}
    if unknown := [name for name in args.names if name not in by_name]:
        parser.error(f"there is no draft {unknown[0]}; choose from {', '.join(by_name)}")
    drafts = [by_name[name] for name in args.names or by_name]

    print(f"{page.machine()}\n")
    print(page.head("draft", "uniqueness", "wrong variant", "uniqueness"))
    if args.explore:
        explore(drafts, args.seconds)
    else:
        prove(drafts, args.seconds, not args.right_only, UNSEEN_SECONDS if args.unseen else TARGET_SECONDS)


if __name__ == "__main__":
    main()
