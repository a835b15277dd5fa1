"""Has a partial-order reduction proved that preserves the properties of one request.

``engines/confluence/conditions.py`` has the argument. This module tells the prover what the properties observe. If
links have no declared capacity, the proof is about a copy of the system in which they are unbounded: the reduced search
keeps links short, so it would never notice that the present sizes are too small for the runs that it skips.
"""

from collections.abc import Generator

from conclave.base.errors import ModelMistake
from conclave.engines.bdd.encoding import links_of
from conclave.engines.bdd.forking import iterate_apart
from conclave.engines.bdd.queues import INDEXING_UNSUPPORTED
from conclave.engines.bdd.subject import OpenLinkTerms, proof_subject
from conclave.engines.bdd.variables import Unsupported
from conclave.engines.confluence.abstract_steps import LENGTH_UNSUPPORTED
from conclave.engines.confluence.reduction import find_reduction
from conclave.engines.liveness.resolve import resolve_atoms
from conclave.language.data.sizes import open_sizes
from conclave.language.formulas.formula import atoms_of
from conclave.language.formulas.negation_normal_form import to_nnf
from conclave.language.network import fifo_networks
from conclave.language.properties import Scope
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.request import Request
from conclave.semantics.traces.random_loops import chooses_at_random
from conclave.semantics.transitions.expr import Expr
from conclave.semantics.transitions.state_formulas import StateFormulas
from conclave.semantics.transitions.system import Condition, Reduction, TransitionSystem


class ReductionProof:
    """The proof for one request.

    states: the state properties that the reduction preserves.
    guarded: after ``prove``, the rules that no confluent step enables; see ``endless_runs.py``.
    hides_full_link: after ``prove``, whether a link of a declared capacity may overflow in a run that is skipped.
    """

    def __init__(self, request: Request) -> None:
        self._request = request
        model = request.model
        self._has_open_links = any(size.name in fifo_networks(model) for size in open_sizes(model))
        self.states = [prop for prop in request.selection.states if prop.is_plain or not self._has_open_links]
        self.guarded = frozenset[str]()
        self.hides_full_link = False

    def prove(self, system: TransitionSystem) -> Generator[Reduction | None]:
        """Yield None if the proof becomes costly, and then the reduction. Raise ``Unsupported`` if there is none."""
        proved, open_links = self._with_unbounded_links(system)
        visible, observed = self._observations(proved)
        never_confluent = frozenset[str]()
        if self._request.selection.temporal:
            from conclave.checking.adapters.por.endless_runs import rules_to_guard

            self.guarded = rules_to_guard(proved)
            never_confluent = self.guarded | {rule.name for rule in proved.rules if chooses_at_random(rule)}
            guards = (step.guard for step in proved.instances if proved.rules[step.rule].name in self.guarded)
            visible += map(proved.terms.not_, guards)
        if isinstance(proved.terms, OpenLinkTerms) and proved.terms.is_indexed:
            raise Unsupported(INDEXING_UNSUPPORTED)

        self.hides_full_link = not open_links.issuperset(links_of(proved))
        proof = find_reduction(proved, visible, observed, open_links, self._request.memory, never_confluent)
        if Traits.of(self._request.model).has_compiled_steps:  # the handlers of actors must run in this thread
            proof = iterate_apart("the proof of the reduction", proof, Unsupported, MemoryError)
        for reduction in proof:
            yield None if reduction is None else _transfer(reduction, proved, system)

    def _with_unbounded_links(self, system: TransitionSystem) -> tuple[TransitionSystem, frozenset[int]]:
        """Return the system that the proof is about, and the cells of its unbounded links."""
        if not self._has_open_links:
            return system, frozenset()

        try:
            subject = proof_subject(self._request.model, self.states, runs={}, has_sets=True, counter_limit=None)
        except ModelMistake:  # an unbounded length does not fit into a type
            raise Unsupported(LENGTH_UNSUPPORTED) from None
        proved = subject.system
        if len(proved.cells) != len(system.cells):  # it has resized those links, too
            raise Unsupported("some links without a capacity keep their order, and others do not")
        if _forgotten_counters(proved) != _forgotten_counters(system):  # they would be normalized differently
            raise Unsupported("the model may read a counter of a crashed node if a link grows longer")
        return proved, subject.open_links

    def _observations(self, system: TransitionSystem) -> tuple[list[Expr], list[Expr]]:
        """Return the conditions that a confluent step must not make false, and all that is asked of a state."""
        formulas = StateFormulas(system)
        visible = list[Expr]()
        for prop, predicate in zip(self.states, system.predicates, strict=True):
            if prop.scope is Scope.ALWAYS:
                visible.append(formulas.terms.or_(predicate.error, formulas.terms.not_(predicate.value)))

        for temporal, formula in self._request.selection.temporal:
            from conclave.engines.counterexamples.confirm import premise_of
            from conclave.verdicts.violations import formula_errors

            with formula_errors(temporal):
                parts = [part for part in (formula, temporal.witness(system.model)) if part is not None]
                parts = [resolve_atoms(system.model, part) for part in parts]
            for atom in (atom for part in parts for atom in atoms_of(part).values()):
                formulas.value(to_nnf(atom))
            premise = premise_of(parts[0])
            if premise is not None:
                visible.append(formulas.value(to_nnf(premise)))

        predicates = [*system.predicates, *formulas.predicates.values()]
        errors = [predicate.error for predicate in predicates]
        return [*visible, *errors], [*errors, *(predicate.value for predicate in predicates)]


def _transfer(reduction: Reduction, proved: TransitionSystem, system: TransitionSystem) -> Reduction:
    """Adapt a reduction of ``proved`` to ``system``, which may have fewer steps and more constants."""
    indices = {(instance.rule, instance.arguments): k for k, instance in enumerate(system.instances)}

    def is_stored(condition: Condition) -> bool:
        return all(decision.cell not in system.constants for decision in condition)

    kept = {}
    for k, condition in reduction.confluent.items():
        key = (proved.instances[k].rule, proved.instances[k].arguments)
        if key in indices and is_stored(condition):
            kept[k] = indices[key]

    confluent = {index: reduction.confluent[k] for k, index in kept.items()}
    initially_confluent = frozenset(kept[k] for k in reduction.initially_confluent & kept.keys())
    resets = [
        (condition, {cell: value for cell, value in values.items() if cell not in system.constants})
        for condition, values in reduction.resets
        if is_stored(condition)
    ]
    stubborn = {process: condition for process, condition in reduction.stubborn.items() if is_stored(condition)}
    return Reduction(confluent, resets, initially_confluent, stubborn)


def _forgotten_counters(system: TransitionSystem) -> set[str]:
    """Return the variables whose counters do not hold back normalization once their node is permanently down."""
    return {variable.name for variable in system.model.counting if variable.ignores_dead}
