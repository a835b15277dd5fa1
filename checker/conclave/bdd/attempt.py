"""One way to prove properties: an encoding of a system, the search for its states, and what follows from them."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from oxidd.bcdd import BCDDFunction as Bdd

from conclave.bdd.claims import BadRuns, Claim
from conclave.bdd.duties import duties
from conclave.bdd.encoding import Encoding, Step
from conclave.bdd.proof import Argument, Proof, Rank
from conclave.bdd.ranking import Ranking
from conclave.bdd.reachable import Reachable
from conclave.compiler.expr import Expr


class NotProved(Exception):
    """An attempt does not prove a property; the message says what is in the way."""


class Attempt:
    """nodes: the most that its diagrams may have. tell: is called whenever some work is done."""

    def __init__(self, encoding: Encoding, is_lossy: bool, nodes: int, tell: Callable[[], None]) -> None:
        self.encoding, self.is_lossy, self._tell = encoding, is_lossy, tell
        self.search = Reachable(encoding, is_lossy, nodes)
        self._general: dict[frozenset[Step], tuple[Rank, ...] | None] = {}

    def has_state(self, parts: Sequence[Expr], among: Bdd | None = None) -> bool:
        """Whether conditions are true together in a state that was found."""
        return self.search.diagrams.where(self.search.states if among is None else among, parts).satisfiable()

    def goes_wrong(self) -> bool:
        """Whether a step is a model error in a state that was found."""
        return any(self.has_state([step.fault, step.there]) for step in self.encoding.steps)

    def meets_horizon(self) -> bool:
        """Whether a step leads from a state that was found beyond a bound of the model."""
        return any(self.has_state([step.guard, step.there]) for step in self.encoding.horizon)

    def obstacle(self, claim: Claim) -> str:
        """What in the states found so far rules out a proof; empty if nothing does."""
        encoding = self.encoding
        if self.has_state(claim.bad_states(encoding)):
            return "a state may violate it"
        if claim.runs and self.meets_horizon():
            return "runs may reach the horizon"
        for shape in claim.runs:
            # Of lossy links, a run from the start is not told apart from others: there are better attempts for that.
            is_told = not shape.from_start or not (shape.trigger or shape.within) or self.is_lossy
            trigger = () if shape.from_start else map(encoding.condition, shape.trigger)
            if is_told and self.has_state([*trigger, *shape.end(encoding)]):
                return "a run may end without it"
        return ""

    def arguments(self, claim: Claim) -> list[Argument]:
        """Why there are no bad runs, once all states are found. Raises ``NotProved``."""
        return [self._argument(shape) for shape in claim.runs]

    def proof(self, arguments: dict[str, list[Argument]]) -> Proof:
        """The proof of the properties that have these arguments."""
        cells = self.encoding.system.cells
        alphabets = {cells[link].name: messages for link, messages in self.encoding.alphabets.items()}
        return Proof(alphabets, self.search.diagrams.exported(self.search.states), arguments)

    def _argument(self, shape: BadRuns) -> Argument:
        encoding, diagrams, steps = self.encoding, self.search.diagrams, shape.last_steps(self.encoding)
        end, region = shape.end(encoding), None
        general = self._all_runs_end(steps)
        if general is None or self.has_state(end):
            region = self._region(shape)
            if self.has_state(end, region):
                raise NotProved("a run may end without it")
        exported = None if region is None else diagrams.exported(region)
        if general is not None:
            return Argument(exported, general, is_general=True)
        states = self.search.states if region is None else region
        states = diagrams.where(states, map(encoding.condition, (*shape.within, *shape.lasting)))
        ranking = Ranking(self.search, states, steps, self._tell)
        if not ranking.by_closures(duties(encoding, shape)):
            rules = ", ".join(dict.fromkeys(step.rule.name for step in ranking.left))
            raise NotProved(f"a fair run may go on forever without it, by {rules}")
        return Argument(exported, tuple(ranking.ranks), is_general=False)

    def _all_runs_end(self, steps: list[Step]) -> tuple[Rank, ...] | None:
        """Ranks by which no run of some steps is infinite, which serve all properties; None if none are found."""
        key = frozenset(steps)
        for others, ranks in self._general.items():
            if key <= others and (ranks is not None or key == others):
                return ranks
        ranking = Ranking(self.search, self.search.states, steps, self._tell)
        self._general[key] = tuple(ranking.ranks) if ranking.by_closures({}) else None
        return self._general[key]

    def _region(self, shape: BadRuns) -> Bdd | None:
        """The states of bad runs from their trigger on; None if those are all states."""
        search, diagrams, encoding = self.search, self.search.diagrams, self.encoding
        start = search.initial() if shape.from_start else search.states
        states = diagrams.where(start, map(encoding.condition, shape.trigger)).exists(diagrams.inputs())
        within = [encoding.condition(one) for one in shape.within]
        if shape.from_start and not shape.trigger and not within:
            return None
        before, steps = None, shape.steps(encoding)
        while states != before:
            before = states
            for step in steps:
                diagrams.tidy()
                self._tell()
                states |= search.relation(step).image(diagrams.where(states, within).exists(diagrams.inputs()))
        return states
