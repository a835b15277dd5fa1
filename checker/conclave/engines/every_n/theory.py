"""A translation of a model together with its stated lemmas: what one proof of an invariant is made in."""

from collections.abc import Callable, Sequence
from functools import cached_property
from typing import Any

from conclave.engines.every_n.guessing.atoms import is_budget
from conclave.engines.every_n.guessing.invariant_search import sample_runs
from conclave.engines.every_n.guessing.simulation import SampledState, Simulation
from conclave.engines.every_n.invariants.goals import history_lemma, translate_goal, translate_lemmas
from conclave.engines.every_n.invariants.lemmas import Lemma
from conclave.engines.every_n.translation.detailed import with_tallies
from conclave.engines.every_n.translation.evidence import PredicateFormula
from conclave.engines.every_n.translation.formulas import symbols_in
from conclave.engines.every_n.translation.signature import Leaf
from conclave.engines.every_n.translation.transitions import TranslatedRules, with_histories
from conclave.engines.every_n.validation.errors import NotCovered, TranslationMismatch
from conclave.engines.every_n.validation.formula_code import has_havoc_values
from conclave.engines.every_n.validation.validator import Validator
from conclave.language.lemmas import lemmas_for
from conclave.language.model import Model

TALLY_STATES = 300
"""Number of sampled states in which the lemmas about tallies are tested."""


class Theory:
    """``rules`` has the ghost variables, and ``bare`` lacks them. ``names`` are those of the lemmas to translate."""

    def __init__(self, model: Model, bare: TranslatedRules, names: Sequence[str]) -> None:
        vocabulary = bare.vocabulary
        self._model = model
        self.bare = bare
        self._stated = {name: translate_lemmas(vocabulary, getattr(type(model), name)) for name in names}
        self._without_tallies = with_histories(bare)
        self.rules = with_tallies(self._without_tallies)
        self._history_lemmas = [history_lemma(vocabulary, history) for history in vocabulary.histories.values()]

    @property
    def is_exact(self) -> bool:
        """Whether the formulas know the value of every number in the stated lemmas."""
        return not any(has_havoc_values(lemma.formula) for lemmas in self._stated.values() for lemma in lemmas)

    def goal(self, function: Callable[[Any], bool]) -> Lemma:
        return translate_goal(self.rules.vocabulary, function)

    def stated_lemmas(self, function: Callable[[Any], bool]) -> list[Lemma]:
        names = lemmas_for(self._model, function.__name__.replace("_", " "))
        lemmas = [lemma for name in names if name in self._stated for lemma in self._stated[name]]
        if not lemmas:
            return []
        return [*lemmas, *self._history_lemmas]

    @cached_property
    def simulation(self) -> Simulation:
        return Simulation(self._model, self.rules, self._ignored_budgets)

    @cached_property
    def _ignored_budgets(self) -> list[Leaf]:
        stated = {name for lemmas in self._stated.values() for lemma in lemmas for name in symbols_in(lemma.formula)}
        budgets = [leaf for leaf in self.rules.leaves.values() if is_budget(self.rules.vocabulary, leaf)]
        return [leaf for leaf in budgets if leaf.name not in stated]

    @cached_property
    def samples(self) -> list[SampledState]:
        return sample_runs(self.simulation, self.rules.vocabulary)

    def refutes(self, goal: Lemma) -> bool:
        """Return whether a sample shows that no guessed lemmas prove ``goal``."""
        if any(leaf.name in symbols_in(goal.formula) for leaf in self._ignored_budgets):
            return False
        return not self.simulation.satisfies(self.samples, goal.closed)

    def validate(self, function: Callable[[Any], bool], goal: Lemma, lemmas: Sequence[Lemma]) -> str:
        """Compare the rules and the goal with the model, and describe the checks. Raises ``NotValidated``."""
        if self._has_tally(goal):
            raise NotCovered("counted(...) can be used in a lemma, but not in the property itself")
        predicate = PredicateFormula(goal.closed, function, branches=goal.branches)
        summary = self._validator.check([predicate], [goal, *lemmas])
        self._validator.sampled.check_property(function, goal)
        if self.rules.vocabulary.tallies:
            self.simulation.check_tallies(self.samples)
        return summary

    def test_lemmas(self, lemmas: Sequence[Lemma]) -> None:
        """Evaluate lemmas in reachable states. A state of the model does not determine the tallies, but a run does."""
        self._validator.sampled.check_lemmas([lemma for lemma in lemmas if not self._has_tally(lemma)])
        for lemma in filter(self._has_tally, lemmas):
            if not self.simulation.satisfies(self.samples[:: 1 + len(self.samples) // TALLY_STATES], lemma.closed):
                raise TranslationMismatch(f"a lemma of the proof is violated: {lemma.description or lemma.formula}")

    def _has_tally(self, lemma: Lemma) -> bool:
        return not symbols_in(lemma.formula).isdisjoint(self.rules.leaves.keys() - self._without_tallies.leaves.keys())

    @cached_property
    def _validator(self) -> Validator:
        return Validator(self._model, self._without_tallies)
