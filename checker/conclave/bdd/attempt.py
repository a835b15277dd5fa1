"""One proof attempt: an encoding of the system, its reachable states, and the arguments derived from them."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from oxidd.bcdd import BCDDFunction as Bdd

from conclave.bdd.encoding import EncodedStep, Encoding
from conclave.bdd.fairness import fairness_constraints
from conclave.bdd.proof import Argument, Proof, Rank
from conclave.bdd.properties import BadRuns, NegatedProperty
from conclave.bdd.ranking import Ranking
from conclave.bdd.reachable import ReachabilitySearch
from conclave.compiler.expr import Expr


class NotProved(Exception):
    """The attempt cannot prove a property. The message gives the obstacle."""


class Attempt:
    """A proof attempt with at most ``max_nodes`` BDD nodes. It calls ``on_progress`` regularly."""

    def __init__(self, encoding: Encoding, is_lossy: bool, max_nodes: int, on_progress: Callable[[], None]) -> None:
        self.encoding, self.is_lossy, self._on_progress = encoding, is_lossy, on_progress
        self.search = ReachabilitySearch(encoding, is_lossy, max_nodes)
        self._general_ranks: dict[frozenset[EncodedStep], tuple[Rank, ...] | None] = {}

    def has_state(self, parts: Sequence[Expr], among: Bdd | None = None) -> bool:
        """Return whether some state found so far (or in ``among``) satisfies all conditions in ``parts``."""
        return self.search.diagrams.restrict(self.search.states if among is None else among, parts).satisfiable()

    def has_model_error(self) -> bool:
        return any(self.has_state([step.error, step.precondition]) for step in self.encoding.steps)

    def meets_horizon(self) -> bool:
        """Return whether a step from a state found so far exceeds a bound of the model."""
        return any(self.has_state([step.guard, step.precondition]) for step in self.encoding.horizon)

    def obstacle(self, prop: NegatedProperty) -> str:
        """Describe why the states found so far rule out a proof. The text is empty if they do not."""
        encoding = self.encoding
        if self.has_state(prop.bad_states(encoding)):
            return "a state may violate it"
        if prop.runs and self.meets_horizon():
            return "runs may reach the horizon"
        for shape in prop.runs:
            # Without losses, a region around the initial states may still exclude this end, so it is no obstacle yet.
            is_conclusive = not shape.from_start or not (shape.trigger or shape.within) or self.is_lossy
            trigger = () if shape.from_start else map(encoding.condition, shape.trigger)
            if is_conclusive and self.has_state([*trigger, *shape.end(encoding)]):
                return "a run may end without it"
        return ""

    def arguments(self, prop: NegatedProperty) -> list[Argument]:
        """Prove that no bad run exists. The search must be complete. Raises ``NotProved``."""
        return [self._refute_runs(shape) for shape in prop.runs]

    def proof(self, arguments: dict[str, list[Argument]]) -> Proof:
        cells = self.encoding.system.cells
        alphabets = {cells[link].name: messages for link, messages in self.encoding.alphabets.items()}
        return Proof(alphabets, self.search.diagrams.export_diagram(self.search.states), arguments)

    def _refute_runs(self, shape: BadRuns) -> Argument:
        encoding, diagrams, steps = self.encoding, self.search.diagrams, shape.loop_steps(self.encoding)
        end, region = shape.end(encoding), None
        general = self._termination_ranks(steps)
        if general is None or self.has_state(end):
            region = self._region(shape)
            if self.has_state(end, region):
                raise NotProved("a run may end without it")
        exported = None if region is None else diagrams.export_diagram(region)
        if general is not None:
            return Argument(exported, general, is_general=True)
        states = self.search.states if region is None else region
        states = diagrams.restrict(states, map(encoding.condition, (*shape.within, *shape.lasting)))
        ranking = Ranking(self.search, states, steps, self._on_progress)
        if not ranking.prune(fairness_constraints(encoding, shape)):
            rules = ", ".join(dict.fromkeys(step.rule.name for step in ranking.remaining))
            raise NotProved(f"a fair run may go on forever without it, by {rules}")
        return Argument(exported, tuple(ranking.ranks), is_general=False)

    def _termination_ranks(self, steps: list[EncodedStep]) -> tuple[Rank, ...] | None:
        """Return ranks showing that all runs of ``steps`` are finite, or None. They are shared by all properties."""
        key = frozenset(steps)
        for cached_steps, ranks in self._general_ranks.items():
            if key <= cached_steps and (ranks is not None or key == cached_steps):
                return ranks
        ranking = Ranking(self.search, self.search.states, steps, self._on_progress)
        self._general_ranks[key] = tuple(ranking.ranks) if ranking.prune({}) else None
        return self._general_ranks[key]

    def _region(self, shape: BadRuns) -> Bdd | None:
        """Compute the states of bad runs from their trigger on, as a fixpoint. None stands for all reachable states."""
        search, diagrams, encoding = self.search, self.search.diagrams, self.encoding
        start = search.initial() if shape.from_start else search.states
        states = diagrams.restrict(start, map(encoding.condition, shape.trigger)).exists(diagrams.inputs())
        constraints = [encoding.condition(expr) for expr in shape.within]
        if shape.from_start and not shape.trigger and not constraints:
            return None
        before, steps = None, shape.steps(encoding)
        while states != before:
            before = states
            for step in steps:
                diagrams.collect_garbage()
                self._on_progress()
                states |= search.relation(step).image(diagrams.restrict(states, constraints).exists(diagrams.inputs()))
        return states
