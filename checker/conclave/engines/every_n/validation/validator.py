"""Runs translation validation. No proof is reported until its formulas have been compared with the model.

Z3 compares them with the compiled model for some numbers of nodes, in all well-typed states. The interpreter tests them
on sampled states of the smallest instances, and of any instance for which Z3 is inconclusive.
"""

from collections.abc import Callable, Collection, Sequence
from dataclasses import replace
from functools import cached_property, partial
from itertools import count

from conclave.base.errors import ConclaveError, ModelMistake
from conclave.base.shared_work import shared_map
from conclave.engines.every_n.invariants.lemmas import Lemma
from conclave.engines.every_n.translation.evidence import Branch, PredicateFormula
from conclave.engines.every_n.translation.signature import Term
from conclave.engines.every_n.translation.transitions import TranslatedRules
from conclave.engines.every_n.validation.compiled_instance import CompiledInstance, InstanceSize, with_size
from conclave.engines.every_n.validation.errors import Inconclusive, NotCovered
from conclave.engines.every_n.validation.formula_graph import FormulaGraph
from conclave.engines.every_n.validation.refinement import Effort, EndConditions, RefinementChecker
from conclave.engines.every_n.validation.sampled import SampledValidation
from conclave.engines.every_n.validation.sizes import BranchSizes, first_sizes
from conclave.language.model import Model
from conclave.semantics.traces.absolute_counters import absolute_model

RETRY_MIN_NODES = (0, 6, 9)
"""Minimum number of nodes for each attempt to enter a branch, since Z3 may suggest too few."""

SAFE_NODES = 20
"""With more nodes than this, the compiler may refuse a model because of its size alone."""

Predicates = Sequence[PredicateFormula]
Checks = list[tuple[str, Callable[[], Effort | None]]]


class Validator:
    """Validates the proofs about one model. Its rules are compared once for all proofs."""

    def __init__(self, model: Model, rules: TranslatedRules) -> None:
        self._model = model
        self._rules = rules
        self._graph = FormulaGraph(rules.vocabulary)
        self._branch_sizes = BranchSizes(rules, model.declared_parameters["n"].most)
        self._instances: dict[InstanceSize, RefinementChecker | None] = {}
        self._efforts: dict[InstanceSize, dict[str, Effort]] = {}
        self._rule_branches = [branch for step in rules.steps for branch in step.branches]
        self._rule_branches += [replace(branch, is_code=False) for step in rules.impossible for branch in step.branches]
        self._entered: set[object] = set()
        self._examined: set[Branch] = set()

    @cached_property
    def sampled(self) -> SampledValidation:
        """The sampling-based validation, which the rules have already passed."""
        validation = SampledValidation(self._model, self._rules)
        validation.check_rules()
        return validation

    def check(self, predicates: Predicates, lemmas: Sequence[Lemma], ends: EndConditions | None = None) -> str:
        """Validate a proof and describe the checks. Raises ``NotValidated``, or the compiler's ``ModelMistake``."""
        branches = [*self._rule_branches, *(branch for predicate in predicates for branch in predicate.branches)]
        checked: dict[InstanceSize, list[str]] = {}
        tried: set[InstanceSize] = set()

        def validate(size: InstanceSize) -> None:
            if size not in tried and (checker := self._instance(size)) is not None:
                uncovered = [branch for branch in branches if branch.is_code and branch.site not in self._entered]
                checked[size] = self._check(checker, predicates, ends, uncovered)
            tried.add(size)

        for size in sorted({*first_sizes(self._model, self._rules.vocabulary.min_nodes), *self._instances}):
            validate(size)
        if not checked:
            raise NotCovered("even the smallest instances are too large to compare the formulas with")

        # For the outcomes of comparisons, add a size wherever none of those checked can reach one.
        for branch in branches:
            if not branch.is_code and branch not in self._examined:
                wanted = self._branch_sizes.needed(branch, checked)
                if wanted is not None:
                    validate(wanted)
        self._examined.update(branches)

        assumed = [lemma.closed for lemma in lemmas]
        for branch in branches:
            if branch.is_code:
                self._cover(branch, assumed, checked, tried=tried, validate=validate)
        return _describe_checks(checked)

    def _cover(
        self,
        branch: Branch,
        assumed: Sequence[Term],
        checked: Collection[InstanceSize],
        *,
        tried: Collection[InstanceSize],
        validate: Callable[[InstanceSize], None],
    ) -> None:
        """Validate further sizes until one enters ``branch`` or it is shown dead. Raises ``NotCovered``.

        ``validate`` adds to ``checked`` and ``tried``.
        """
        first = None if branch.site in self._entered else self._branch_sizes.needed(branch, checked)
        for tries in count():
            if branch.site in self._entered or self._branch_sizes.is_dead(branch, checked, assumed):
                return
            wanted = self._branch_sizes.smallest(branch, tried)
            if wanted is None or tries == len(RETRY_MIN_NODES):
                needs = "" if first is None else f" that needs n={first.nodes} or more"
                raise NotCovered(f"no instance that could be checked enters a branch{needs}", branch.position)
            validate(replace(wanted, nodes=max(wanted.nodes, RETRY_MIN_NODES[tries])))

    def _instance(self, size: InstanceSize) -> RefinementChecker | None:
        """Return the checker for ``size`` with its rules checked, or None if the size is invalid or too large."""
        if size not in self._instances:
            checker = self._compiled(size)
            if checker is not None:
                checks: Checks = [("the initial states", checker.check_initial_states)]
                for rule in checker.instance.model.rules:
                    name = f"step {rule.name}"
                    smaller = (done.get(name, Effort.WHOLE) for other, done in self._efforts.items() if other < size)
                    checks.append((name, partial(checker.check_rule, rule, max(smaller, default=Effort.WHOLE))))
                self._efforts[size] = dict(_run_checks(checks))
            self._instances[size] = checker
        return self._instances[size]

    def _compiled(self, size: InstanceSize) -> RefinementChecker | None:
        try:
            model = absolute_model(with_size(self._model, size), size.numbers - 1)
        except ConclaveError:  # the model may reject some numbers of nodes
            return None

        try:
            return RefinementChecker(CompiledInstance(model, self._rules, size), self._graph)
        except Inconclusive:
            return None
        except ModelMistake as mistake:
            if size.nodes > SAFE_NODES:
                return None
            raise ModelMistake(f"with n={size.nodes}, {mistake.problem}", mistake.remedy, mistake.position) from None

    def _check(
        self, checker: RefinementChecker, preds: Predicates, ends: EndConditions | None, sites: list[Branch]
    ) -> list[str]:
        """Check a proof's predicates in one instance and record branch coverage. Return the inconclusive checks."""
        size = checker.instance.size
        checks: Checks = [(pred.function.__name__, partial(checker.check_predicate, pred)) for pred in preds]
        if ends is not None:
            checks.append(("the ends of runs", partial(checker.check_ends, ends)))
        efforts = [*self._efforts[size].items(), *_run_checks(checks)]
        inconclusive = [name for name, effort in efforts if effort is Effort.TOO_HARD]

        states = checker.covering_states(sites)
        if inconclusive:
            self.sampled.check_states(size, list(dict.fromkeys(states.values())), preds)
        self._entered.update(states)
        return inconclusive


def _run_checks(checks: Checks) -> list[tuple[str, Effort]]:
    efforts = shared_map(_effort, [check for _, check in checks])
    return [(name, effort) for (name, _), effort in zip(checks, efforts, strict=True)]


def _effort(check: Callable[[], Effort | None]) -> Effort:
    try:
        return check() or Effort.WHOLE
    except Inconclusive:
        return Effort.TOO_HARD


def _describe_checks(checked: dict[InstanceSize, list[str]]) -> str:
    def listed(sizes: Sequence[InstanceSize]) -> str:
        return ", ".join(map(str, sorted({size.nodes for size in sizes})))

    summary = f"Z3 has compared the formulas with the compiled model in all states of n = {listed([*checked])}"
    names = dict.fromkeys(name for omitted in checked.values() for name in omitted)
    sampled = [f"{name} (n = {listed([size for size, left in checked.items() if name in left])})" for name in names]
    if not sampled:
        return summary
    return f"{summary}; compared in sampled states only: {', '.join(sampled)}"
