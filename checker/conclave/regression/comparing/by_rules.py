"""Compares two versions without listing their states: by a proof, or by a run that tells them apart.

``RuleComparison`` compiles both versions with one expression factory, so that unchanged rules become the same
objects. If their variables correspond, it builds a miter (``miter.py``), and tries to prove that the other rules
agree, in all states or under invariants. It also runs both versions in lockstep: at random, or from the states in
which a search has found the rules to disagree.

``versions.py`` calls these methods in turn, and reads ``proof`` and ``difference``. If it gets neither, the question
is open, and ``obstacle`` says why.
"""

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from itertools import chain, zip_longest
from random import Random
from typing import NamedTuple

from conclave.base.errors import ModelMistake
from conclave.base.numerals import plural
from conclave.engines.audit.random_runs import RandomRunAudit
from conclave.language.data.counters import ignoring_dead_counters
from conclave.language.data.lifted_bounds import chosen_bounds
from conclave.language.data.sizes import (
    INT_SIZE,
    NEGATIVE_INT_SIZE,
    open_sizes,
    resized,
    size_overrides,
    with_large_sizes,
)
from conclave.language.model import Model
from conclave.language.timeouts.waits import control_copy
from conclave.questions.time_method import time_method
from conclave.regression.comparing.aimed_runs import parting_runs, random_disagreements
from conclave.regression.comparing.correspondence import differing_variables, embedded_variables, renamed_rules
from conclave.regression.comparing.difference import BehaviorDifference, EnterTree
from conclave.regression.comparing.equivalence import EquivalenceProver
from conclave.regression.comparing.growing_numbers import (
    Version,
    describe_compared,
    has_growing_numbers,
    wide_ints,
    with_real_numbers,
)
from conclave.regression.comparing.lockstep import InterpretedVersion, Lockstep
from conclave.regression.comparing.miter import CompiledVersion, Miter
from conclave.regression.comparing.observations import StateObserver, ValueTable, temporal_titles
from conclave.semantics.compiler.number_uses import LongRange, RecordingTerms
from conclave.semantics.interpreter.random_states import random_initial_state
from conclave.semantics.native.compiled import compile_native
from conclave.semantics.requests.questions import further_questions
from conclave.semantics.traces.trace import Trace
from conclave.semantics.traces.trace_text import join_with_and
from conclave.semantics.transitions.expr import Terms

_MAX_AIMED_RUNS = 20
_INITIAL_STATES = 100


class _Side(NamedTuple):
    compiled: CompiledVersion
    interpreted: InterpretedVersion


class RuleComparison:
    """Each method adds to what is known, and may raise ``GaveUp``. A proof is about the sizes of the given models."""

    def __init__(
        self,
        old: Model,
        new: Model,
        observed: Sequence[str],
        in_old: EnterTree,
        in_new: EnterTree,
        properties: tuple[Sequence[str], Sequence[str]] = ((), ()),
    ) -> None:
        """``properties``: those of the old version and of the new one, unless they are what each claims."""
        self._in_old = in_old
        self._in_new = in_new
        terms = Terms()
        with in_old():
            self._old = CompiledVersion(old, terms, properties[0])
            shared = temporal_titles(old)
        self.size = terms.size
        """The number of expressions of the old version."""
        self.horizon = self._old.system.horizon
        with in_new():
            self._new = CompiledVersion(new, terms, properties[1])
            shared &= temporal_titles(new)

        self.has_open_sizes = any(map(open_sizes, (old, new, self._old.system.model, self._new.system.model)))

        table = ValueTable.between(old, new)
        with in_old():
            before = InterpretedVersion(StateObserver(_roomy(self._old), observed, table, shared), in_old, {})
        with in_new():
            observer = StateObserver(_roomy(self._new), observed, table, shared)
            after = InterpretedVersion(observer, in_new, renamed_rules(old, new))
        self._old_leads = Lockstep(before, after)
        self._new_leads = Lockstep(after, before)

        self._is_audited = False
        self._do_rules_disagree = False
        """Whether they do so in a reachable state, which need not be visible."""
        self._variables = differing_variables(old, new)

        # The miter is over the version that has all variables.
        self._wide = _Side(self._old, before)
        self._narrow = _Side(self._new, after)
        if len(new.variables) > len(old.variables):
            self._wide, self._narrow = self._narrow, self._wide
        wide = self._wide.compiled
        narrow = self._narrow.compiled
        names = embedded_variables(wide.system.model, narrow.system.model)
        self._prover = None if names is None else EquivalenceProver(Miter(wide, narrow, names))
        if self._prover is not None:
            self._wide.interpreted.renamed = self._prover.miter.merged
            self._narrow.interpreted.renamed = self._prover.miter.renamed
        self._unshared = [name for name in wide.system.model.variables if names and name not in names.values()]

    @property
    def difference(self) -> BehaviorDifference | None:
        """The runs that have been found to tell the versions apart, if any."""
        found = BehaviorDifference(self._old_leads.found, self._new_leads.found)
        return None if found.is_none else found

    @property
    def has_model_error(self) -> bool:
        """Whether a run has met one."""
        return self._old_leads.has_model_error or self._new_leads.has_model_error

    @property
    def proof(self) -> str:
        """How the versions are known to be the same; empty if they are not."""
        if self._prover is None or not self._is_audited or self._prover.differing or self.difference is not None:
            return ""
        text = "rules and properties compile to the same expressions"
        if self._prover.miter.conditions or self._prover.miter.alternatives:
            text = "by Z3, rules and properties agree in all states"
        if self._prover.invariants:
            text += f" that satisfy {plural(len(self._prover.invariants), 'proved invariant')}"
        if self._unshared:
            text += f", apart from {join_with_and(self._unshared)}, which only one version has"
        return text

    @property
    def obstacle(self) -> str:
        """What keeps the versions from being proved the same."""
        if self._prover is None:
            return f"the rules cannot be compared, since these variables differ: {', '.join(self._variables)}"
        differing = self._prover.differing
        verb = "differ" if self._do_rules_disagree and len(differing) == 1 else "may differ"
        return f"the versions {verb} in {join_with_and(differing)}" if differing else ""

    def prove(self) -> None:
        """Compare the rules in all states."""
        prover = self._prover
        if prover is None:
            return

        for version, entered in ((self._old, self._in_old), (self._new, self._in_new)):
            with entered():
                RandomRunAudit(version.system, ()).confirm(())
        self._is_audited = True
        prover.refute()

    def prove_invariants(self) -> None:
        """Compare the rules in the states that satisfy invariants."""
        prover = self._prover
        if prover is None or not prover.open or prover.miter.mismatches or self._do_rules_disagree:
            return

        with self._narrow.interpreted.entered():
            lemmas = [prover.miter.from_new(lemma.value) for lemma in self._narrow.compiled.lemmas()]
        with self._wide.interpreted.entered():
            lemmas += [lemma.value for lemma in self._wide.compiled.lemmas()]
            prover.strengthen(lemmas)

    def run_in_lockstep(self, steps: int) -> None:
        """Let the versions lead in turn, for about so many steps."""
        turns = zip_longest(self._new_leads.random_runs(), self._old_leads.random_runs(), fillvalue=0)
        for length in chain.from_iterable(turns):
            steps -= length
            if steps <= 0 or self.difference is not None:
                return

    def aim(self, effort: int = 1) -> None:
        """Go on in lockstep from the states in which random runs find the rules to disagree."""
        if self._prover is not None and self._prover.open and not self._do_rules_disagree:
            traces = random_disagreements(self._prover.miter.system, list(chain(*self._prover.open.values())), effort)
            for trace in self._until_found(self._wide.interpreted, traces):
                self._do_rules_disagree = trace.fault is None
                self._go_on_from(self._wide.interpreted, trace)

    def run_machine_code(self) -> None:
        """Go on in lockstep from where the compiled versions take different steps."""
        old = self._old_leads.leader
        new = self._new_leads.leader
        if old.rule_names != new.rule_names:
            return

        random = Random(0)
        with self._in_old():
            old_code = compile_native(replace(self._old.system, predicates=()))
            states = dict.fromkeys(random_initial_state(old.model, random) for _ in range(_INITIAL_STATES))
        with self._in_new():
            new_code = compile_native(replace(self._new.system, predicates=()))
            initial = [(state, new.nearest_initial(old.values(state))) for state in states]
        for trace in self._until_found(old, parting_runs(old_code, new_code, initial)):
            self._go_on_from(old, trace)

    def confirm(self, suspected: BehaviorDifference) -> None:
        """Go on in lockstep from runs that tell bounded copies apart, which may be due to their bounds alone."""
        for run, lockstep in ((suspected.only_new, self._new_leads), (suspected.only_old, self._old_leads)):
            if run is not None:
                self._go_on_from(lockstep.leader, run.trace)

    def _until_found(self, version: InterpretedVersion, traces: Iterator[Trace]) -> Iterator[Trace]:
        for _ in range(_MAX_AIMED_RUNS):
            with version.entered():
                trace = None if self.difference else next(traces, None)
            if trace is None:
                return
            yield trace

    def _go_on_from(self, version: InterpretedVersion, trace: Trace) -> None:
        for lockstep in (self._new_leads, self._old_leads):
            if self.difference is None:
                lockstep.go_on_from(version.values(trace.initial), version.labels(trace))


def _roomy(version: CompiledVersion) -> Model:
    """Return the model with large open sizes, and with the normal form of its compiled states."""
    model = version.system.model
    forgotten = {variable.name for variable in model.counting if variable.ignores_dead}
    return ignoring_dead_counters(with_large_sizes(model), forgotten)


class RuleDifferences(NamedTuple):
    """parts: what may differ, or "" for a proof.

    scope: if numbers grow forever, the values that the proof covers.
    """

    parts: str
    scope: str = ""


def control_differences(*sides: Version) -> str:
    """Return what may differ in two versions with zones, or "" for a proof."""
    return rule_differences(*sides).parts


def rule_differences(*sides: Version, is_wide: bool = True) -> RuleDifferences:
    """Compare the rules of two searched versions in all states. The larger of their sizes must suffice.

    is_wide: whether numbers that grow forever get the widest ``int`` that compiles, in place of that of the search.
    """
    real = []
    timings = set()
    for request, entered in sides:
        with entered():
            real.append((request.about(with_real_numbers(request.model)), entered))
            timings.add((time_method(request).is_by_zones, len(further_questions(request.model))))
    if len(timings) > 1 or any(has_zones and questions for has_zones, questions in timings):
        return RuleDifferences("their timing")

    sizes = dict(sorted(size for request, _ in real for size in size_overrides(request.model).items()))
    searched = [request.model for request, _ in sides]
    if not has_growing_numbers(*searched):
        return RuleDifferences(_differing_parts(real, sizes))
    is_bounded = any(map(chosen_bounds, searched))
    if is_wide:
        for wide in wide_ints(*searched):
            with suppress(ModelMistake, LongRange):  # a message, a table or a loop has no room for such numbers
                first, second = (_constants_beyond(side, sizes | wide, is_bounded) for side in real)
                if first != second:
                    return RuleDifferences(f"the use of the number {min(first ^ second)}")
                return RuleDifferences(_differing_parts(real, sizes | wide), describe_compared(searched, sizes | wide))
    return RuleDifferences(_differing_parts(real, sizes), describe_compared(searched, sizes))


def _constants_beyond(side: Version, sizes: Mapping[str, int], is_bounded: bool) -> set[int]:
    """Return the constants that no ``int`` reaches. A comparison with one leaves no trace in the expressions.

    is_bounded: whether a search has ended at a chosen bound, beyond which a number may also fall further.
    """
    terms = RecordingTerms()
    _compiled(side, sizes, terms)
    beyond = {constant for constant in terms.constants if constant > sizes[INT_SIZE]}
    if is_bounded:
        lowest = -sizes.get(NEGATIVE_INT_SIZE, 0)
        beyond |= {lower.data for lower in terms.capped if lower.is_const and lower.data < lowest}
    return beyond


def _compiled(side: Version, sizes: Mapping[str, int], terms: Terms) -> CompiledVersion:
    request, entered = side
    with entered():
        model = resized(request.model, sizes)
        return CompiledVersion(
            control_copy(model) if time_method(request).is_by_zones else model, terms, request.properties
        )


def _differing_parts(sides: Sequence[Version], sizes: Mapping[str, int]) -> str:
    terms = Terms()
    versions = [_compiled(side, sizes, terms) for side in sides]
    narrow, wide = sorted(versions, key=lambda version: len(version.system.places))
    if (names := embedded_variables(wide.system.model, narrow.system.model)) is None:
        return "their variables"
    prover = EquivalenceProver(Miter(wide, narrow, names))
    prover.refute()
    return ", ".join(prover.differing)
