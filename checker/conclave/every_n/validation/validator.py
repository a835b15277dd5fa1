"""Runs translation validation. No proof is reported until its formulas have been compared with the model.

Z3 compares them with the compiled model for some numbers of nodes, in all well-typed states. The interpreter tests them
on sampled states of the smallest instances, and of any instance for which Z3 is inconclusive.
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
"""Minimum number of nodes for each attempt to enter a branch, since Z3 may suggest too few."""

WITHIN_LIMITS = 20
"""With more nodes than this, the compiler may refuse a model because of its size alone."""

Checks = list[tuple[str, Callable[[], None]]]


class Validator:
    """Validates the proofs about one model. Its rules are compared once for all proofs."""

    def __init__(self, model: Model, rules: Rules) -> None:
        self._model, self._rules = model, rules
        self._graph = FormulaGraph(rules.vocabulary)
        self._branch_sizes = BranchSizes(rules, model.declared_parameters["n"].most)
        self._instances: dict[Size, Refinement | None] = {}
        self._unanswered: dict[Size, list[str]] = {}
        self._of_rules = [branch for step in rules.steps for branch in step.branches]
        self._of_rules += [replace(branch, is_code=False) for step in rules.impossible for branch in step.branches]
        self._entered: set[object] = set()
        self._looked_at: set[Branch] = set()

    @cached_property
    def sampled(self) -> SampledValidation:
        """The sampling-based validation, which the rules have already passed."""
        validation = SampledValidation(self._model, self._rules)
        validation.check_rules()
        return validation

    def check(self, predicates: Sequence[Claim], lemmas: Sequence[Lemma], ends: Ends | None = None) -> str:
        """Validate a proof and describe the checks. Raises ``NotValidated``, or the compiler's ``ModelMistake``."""
        branches = [*self._of_rules, *(branch for predicate in predicates for branch in predicate.branches)]
        checked: dict[Size, list[str]] = {}
        tried: set[Size] = set()

        def validate(size: Size) -> None:
            if size not in tried and (checker := self._instance(size)) is not None:
                uncovered = [branch for branch in branches if branch.is_code and branch.site not in self._entered]
                checked[size] = self._check(checker, predicates, ends, uncovered)
            tried.add(size)

        for size in sorted({*first_sizes(self._model, self._rules.vocabulary.least), *self._instances}):
            validate(size)
        if not checked:
            raise Unchecked("even the smallest instances are too large to compare the formulas with")
        for branch in (branch for branch in branches if not branch.is_code):
            if branch not in self._looked_at and (wanted := self._branch_sizes.needed(branch, checked)) is not None:
                validate(wanted)
        self._looked_at.update(branches)
        assumed = [lemma.everywhere for lemma in lemmas]
        for branch in (branch for branch in branches if branch.is_code):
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
        """Return the checker for ``size`` with its rules checked, or None if the size is invalid or too large."""
        if size not in self._instances:
            checker = self._compiled(size)
            if checker is not None:
                hard = {name for other_size, names in self._unanswered.items() if other_size < size for name in names}
                rules = {f"step {rule.name}": rule for rule in checker.instance.model.rules}
                checks = [(name, partial(checker.check_rule, rule, name in hard)) for name, rule in rules.items()]
                self._unanswered[size] = _without_answer([("the initial states", checker.check_beginning), *checks])
            self._instances[size] = checker
        return self._instances[size]

    def _compiled(self, size: Size) -> Refinement | None:
        try:
            model = that_counts_on(with_size(self._model, size), size.numbers - 1)
        except ConclaveError:  # the model may reject some numbers of nodes
            return None
        try:
            return Refinement(CompiledInstance(model, self._rules, size), self._graph)
        except NoAnswer:
            return None
        except ModelMistake as mistake:
            if size.nodes > WITHIN_LIMITS:
                return None
            raise ModelMistake(f"with n={size.nodes}, {mistake.problem}", mistake.remedy, mistake.position) from None

    def _check(self, checker: Refinement, preds: Sequence[Claim], ends: Ends | None, sites: list[Branch]) -> list[str]:
        """Check a proof's predicates in one instance and record branch coverage. Return the inconclusive checks."""
        size = checker.instance.size
        checks: Checks = [(predicate.function.__name__, partial(checker.check_claim, predicate)) for predicate in preds]
        if ends is not None:
            checks.append(("the ends of runs", partial(checker.check_ends, ends)))
        inconclusive = [*self._unanswered[size], *_without_answer(checks)]
        states = checker.entered(sites)
        if inconclusive:
            self.sampled.check_states(size, list(dict.fromkeys(states.values())), preds)
        self._entered.update(states)
        return inconclusive


def _without_answer(checks: Checks) -> list[str]:
    """Run the checks, and return the names of the inconclusive ones."""
    inconclusive = []
    for name, check in checks:
        try:
            check()
        except NoAnswer:
            inconclusive.append(name)
    return inconclusive


def _in_words(checked: dict[Size, list[str]]) -> str:
    def listed(sizes: Sequence[Size]) -> str:
        return ", ".join(map(str, sorted({size.nodes for size in sizes})))

    summary = f"Z3 has compared the formulas with the compiled model in all states of n = {listed([*checked])}"
    names = dict.fromkeys(name for omitted in checked.values() for name in omitted)
    sampled = [f"{name} (n = {listed([size for size, left in checked.items() if name in left])})" for name in names]
    return f"{summary}; compared in sampled states only: {', '.join(sampled)}" if sampled else summary
