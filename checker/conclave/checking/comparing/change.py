"""What a change of a model does in one configuration: to the verdicts, to what it can do, and to what it costs."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

from conclave.checking.ask import ask
from conclave.checking.comparing.difference import BehaviorDifference, Tree, difference
from conclave.checking.simplify_counterexample import retold
from conclave.runs.request import Request
from conclave.runs.verdict import Outcome, Run, Verdict


@dataclass(frozen=True)
class VersionChange:
    """Two versions in one configuration, checked and compared. Each one's traces are to be read in its tree."""

    title: str
    old: Run
    new: Run
    difference: BehaviorDifference
    in_old: Tree
    in_new: Tree

    @property
    def is_none(self) -> bool:
        """Whether nothing that is seen has changed."""
        return self.difference.is_none and not list(self.verdicts())

    @property
    def is_unknown(self) -> bool:
        """Whether nothing is known to have changed, but not all is known."""
        known = [
            pair for _, *pair in self.verdicts() if all(v is None or v.outcome is not Outcome.UNKNOWN for v in pair)
        ]
        return not (self.is_none or known or self.difference.only_old or self.difference.only_new)

    def verdicts(self) -> Iterator[tuple[str, Verdict | None, Verdict | None]]:
        """Properties whose verdict is another one now, or is shown by a shorter or longer run."""
        old, new = ({verdict.property: verdict for verdict in run.verdicts} for run in (self.old, self.new))
        for name in dict.fromkeys([*old, *new]):
            before, after = old.get(name), new.get(name)
            if before is None or after is None or _essence(before) != _essence(after):
                yield name, before, after

    def costs(self) -> Iterator[tuple[str, str, str]]:
        """What it costs, before and now: sizes, and the fewest and most messages and steps of any run."""
        if self.old.figures is not None and self.new.figures is not None:
            for size in ("states", "transitions"):
                yield size, str(getattr(self.old.figures, size)), str(getattr(self.new.figures, size))
        new = {cost.what: cost for cost in self.new.costs}
        for cost in self.old.costs:
            if cost.what in new:
                other = new[cost.what]
                yield cost.what, f"{cost.fewest} to {cost.most}", f"{other.fewest} to {other.most}"


def _essence(verdict: Verdict) -> tuple[Outcome, int | None, bool]:
    length = None if verdict.trace is None or verdict.trace.loop_start is not None else len(verdict.trace)
    return verdict.outcome, length, verdict.vacuous is not None


def change(title: str, old: Request, new: Request, seen: Sequence[str], in_old: Tree, in_new: Tree) -> VersionChange:
    """Check two versions and compare them. seen: what counts as seen. Raises as ``difference`` does."""
    before, after = _checked(old, in_old), _checked(new, in_new)
    old, new = replace(old, model=before.model), replace(new, model=after.model)  # with the sizes that were found
    return VersionChange(title, before, after, difference(old, new, seen, in_old, in_new), in_old, in_new)


def _checked(request: Request, in_tree: Tree) -> Run:
    with in_tree():
        return retold(ask(replace(request, options={"exhaustive": True, "bounds": True})))
