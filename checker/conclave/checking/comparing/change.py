"""The effect of a change to a model in one configuration: on its verdicts, its behavior and its costs."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

from conclave.checking.comparing.difference import BehaviorDifference, EnterTree, behavior_difference
from conclave.checking.run_engine import run_engine
from conclave.checking.verdicts.simplification import simplify_traces
from conclave.runs.request import Request
from conclave.runs.verdict import Outcome, Run, Verdict


@dataclass(frozen=True)
class VersionChange:
    """The results of two versions, and their difference. A trace must be read inside ``in_old`` or ``in_new``."""

    title: str
    old: Run
    new: Run
    difference: BehaviorDifference
    in_old: EnterTree
    in_new: EnterTree

    @property
    def is_none(self) -> bool:
        return self.difference.is_none and not list(self.verdicts())

    @property
    def is_unknown(self) -> bool:
        pairs = (pair for _, *pair in self.verdicts())
        decided = any(all(v is None or v.outcome is not Outcome.UNKNOWN for v in pair) for pair in pairs)
        return not (self.is_none or decided or self.difference.only_old or self.difference.only_new)

    def verdicts(self) -> Iterator[tuple[str, Verdict | None, Verdict | None]]:
        """Yield (name, old, new) for each property whose outcome, vacuity or counterexample length has changed."""
        old, new = ({verdict.property: verdict for verdict in result.verdicts} for result in (self.old, self.new))
        for name in dict.fromkeys([*old, *new]):
            before, after = old.get(name), new.get(name)
            if before is None or after is None or _comparison_key(before) != _comparison_key(after):
                yield name, before, after

    def costs(self) -> Iterator[tuple[str, str, str]]:
        """Yield (name, old, new) for the size of the state graph and the ranges of messages and steps per run."""
        if self.old.figures is not None and self.new.figures is not None:
            for size in ("states", "transitions"):
                yield size, str(getattr(self.old.figures, size)), str(getattr(self.new.figures, size))
        new = {cost.what: cost for cost in self.new.costs}
        for cost in self.old.costs:
            if cost.what in new:
                new_cost = new[cost.what]
                yield cost.what, f"{cost.fewest} to {cost.most}", f"{new_cost.fewest} to {new_cost.most}"


def _comparison_key(verdict: Verdict) -> tuple[Outcome, int | None, bool]:
    length = None if verdict.trace is None or verdict.trace.loop_start is not None else len(verdict.trace)
    return verdict.outcome, length, verdict.vacuous is not None


def compare_versions(
    title: str, old: Request, new: Request, visible: Sequence[str], in_old: EnterTree, in_new: EnterTree
) -> VersionChange:
    """Check both versions and compare their ``visible`` behavior. Raises the errors of ``behavior_difference``."""
    before, after = _check_in_tree(old, in_old), _check_in_tree(new, in_new)
    old, new = replace(old, model=before.model), replace(new, model=after.model)  # with the sizes that were found
    return VersionChange(title, before, after, behavior_difference(old, new, visible, in_old, in_new), in_old, in_new)


def _check_in_tree(request: Request, in_tree: EnterTree) -> Run:
    with in_tree():
        return simplify_traces(run_engine(replace(request, options={"exhaustive": True, "bounds": True})))
