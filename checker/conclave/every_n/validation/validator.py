"""No proof is reported until the formulas that it is about have been compared with the model.

Z3 compares them with the compiled model, for some numbers of nodes and all well-typed states. The model's own Python
takes steps from sampled states: of the smallest instances, and wherever Z3 has no answer.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import cached_property, partial
from itertools import count

from conclave.base.errors import ConclaveError, ModelMistake
from conclave.every_n.invariants.lemmas import Lemma
from conclave.every_n.translation.evidence import Branch, Claim
from conclave.every_n.translation.steps import Rules
from conclave.every_n.validation.compiled_instance import CompiledInstance, Size, with_size
from conclave.every_n.validation.findings import NoAnswer, Unchecked
from conclave.every_n.validation.formula_graph import FormulaGraph
from conclave.every_n.validation.refinement import Ends, Refinement
from conclave.every_n.validation.sampled import SampledValidation
from conclave.every_n.validation.sizes import BranchSizes, first_sizes
from conclave.language.model import Model
from conclave.runs.real_numbers import that_counts_on

TRIES = (0, 6, 9)
"""Further instances are tried for a branch: with so many nodes at least, since Z3 may ask for too few."""

WITHIN_LIMITS = 20
"""With more nodes, the compiler may refuse a model for its size alone."""

Checks = list[tuple[str, Callable[[], None]]]
"""Comparisons, each with what it is about."""


class Validator:
    """Validates the proofs about one model; its rules are compared once for all of them."""

    def __init__(self, model: Model, rules: Rules) -> None:
        self._model, self._rules = model, rules
        self._graph = FormulaGraph(rules.vocabulary)
        self._branch_sizes = BranchSizes(rules, model.declared_parameters["n"].most)
        self._instances: dict[Size, Refinement | None] = {}
        self._unanswered: dict[Size, list[str]] = {}
        self._of_rules = [branch for step in rules.steps for branch in step.branches]
        self._of_rules += [replace(one, is_code=False) for step in rules.impossible for one in step.branches]
        self._entered: set[object] = set()
        self._looked_at: set[Branch] = set()

    @cached_property
    def sampled(self) -> SampledValidation:
        """The comparison with the model's own Python; the rules have passed it."""
        found = SampledValidation(self._model, self._rules)
        found.check_rules()
        return found

    def check(self, claims: Sequence[Claim], lemmas: Sequence[Lemma], ends: Ends | None = None) -> str:
        """Which checks were made, in words. Raises ``NotValidated``, and ``ModelMistake`` as the compiler does."""
        branches = [*self._of_rules, *(branch for one in claims for branch in one.branches)]
        checked: dict[Size, list[str]] = {}
        tried: set[Size] = set()

        def validate(size: Size) -> None:
            if size not in tried and (found := self._instance(size)) is not None:
                left = [one for one in branches if one.is_code and one.site not in self._entered]
                checked[size] = self._check(found, claims, ends, left)
            tried.add(size)

        for size in sorted({*first_sizes(self._model, self._rules.vocabulary.least), *self._instances}):
            validate(size)
        if not checked:
            raise Unchecked("even the smallest instances are too large to compare the formulas with")
        for branch in (one for one in branches if not one.is_code):
            if branch not in self._looked_at and (wanted := self._branch_sizes.needed(branch, checked)) is not None:
                validate(wanted)
        self._looked_at.update(branches)
        assumed = [one.everywhere for one in lemmas]
        for branch in (one for one in branches if one.is_code):
            first = self._branch_sizes.needed(branch, checked) if branch.site not in self._entered else None
            for tries in count():
                if branch.site in self._entered or self._branch_sizes.is_dead(branch, checked, assumed):
                    break
                wanted = self._branch_sizes.smallest(branch, tried)
                if wanted is None or tries == len(TRIES):
                    needs = "" if first is None else f" that needs n={first.nodes} or more"
                    raise Unchecked(f"no instance that could be checked enters a branch{needs}", branch.position)
                validate(replace(wanted, nodes=max(wanted.nodes, TRIES[tries])))
        return _in_words(checked)

    def _instance(self, size: Size) -> Refinement | None:
        """An instance whose rules are compared with the formulas; None if there is none, or it is too large."""
        if size not in self._instances:
            found = self._compiled(size)
            if found is not None:
                hard = {name for one, names in self._unanswered.items() if one < size for name in names}
                rules = {f"step {one.name}": one for one in found.instance.model.rules}
                checks = [(name, partial(found.check_rule, one, name in hard)) for name, one in rules.items()]
                self._unanswered[size] = _without_answer([("the initial states", found.check_beginning), *checks])
            self._instances[size] = found
        return self._instances[size]

    def _compiled(self, size: Size) -> Refinement | None:
        try:
            model = that_counts_on(with_size(self._model, size), size.numbers - 1)
        except ConclaveError:  # not every number of nodes may be possible
            return None
        try:
            return Refinement(CompiledInstance(model, self._rules, size), self._graph)
        except NoAnswer:
            return None
        except ModelMistake as mistake:
            if size.nodes > WITHIN_LIMITS:
                return None
            raise ModelMistake(f"with n={size.nodes}, {mistake.problem}", mistake.remedy, mistake.position) from None

    def _check(self, found: Refinement, claims: Sequence[Claim], ends: Ends | None, left: list[Branch]) -> list[str]:
        """Compare what a proof says of states in an instance, and note the branches; what Z3 has no answer for."""
        size = found.instance.size
        checks: Checks = [(one.function.__name__, partial(found.check_claim, one)) for one in claims]
        if ends is not None:
            checks.append(("the ends of runs", partial(found.check_ends, ends)))
        unanswered = [*self._unanswered[size], *_without_answer(checks)]
        states = found.entered(left)
        if unanswered:
            self.sampled.check_states(size, list(dict.fromkeys(states.values())), claims)
        self._entered.update(states)
        return unanswered


def _without_answer(checks: Checks) -> list[str]:
    """Make checks; the names of those for which Z3 has no answer."""
    found = []
    for name, check in checks:
        try:
            check()
        except NoAnswer:
            found.append(name)
    return found


def _in_words(checked: dict[Size, list[str]]) -> str:
    def listed(sizes: Sequence[Size]) -> str:
        return ", ".join(map(str, sorted({one.nodes for one in sizes})))

    told = f"Z3 has compared the formulas with the compiled model in all states of n = {listed([*checked])}"
    names = dict.fromkeys(name for some in checked.values() for name in some)
    sampled = [f"{name} (n = {listed([size for size, some in checked.items() if name in some])})" for name in names]
    return f"{told}; compared in sampled states only: {', '.join(sampled)}" if sampled else told
