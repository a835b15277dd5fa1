"""Audits a complete search on one state for each covered branch, and then on random states.

Probes in the machine code have kept a state for each branch. ``audit_search`` compares the steps or the predicate of
that branch with the interpreter, and then compares whole states until its ``SampleBudget`` is spent.
"""

import ctypes
from collections.abc import Callable, Iterator, Sequence
from math import gcd

import numpy as np
from numpy.typing import NDArray

from conclave.base.stopwatch import AUDIT, activity
from conclave.base.work import unmetered
from conclave.engines.audit.budget import SampleBudget
from conclave.engines.audit.comparison import StateComparison, value_of
from conclave.engines.search.exploration import Exploration
from conclave.language.classes.bytecode import is_user_class
from conclave.language.classes.referenced_names import reachable_names
from conclave.language.formulas.formula import Atom
from conclave.language.model import State
from conclave.language.steps import Step
from conclave.semantics.interpreter.interpreter import instance_arguments
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.native.compiled import NativeSystem
from conclave.semantics.native.kernels.structs import PER_CHECK
from conclave.semantics.native.predicates import ERROR_BIT
from conclave.semantics.native.probes import BranchSample
from conclave.semantics.native.successors import successors
from conclave.semantics.results.coverage import UnreachedCode
from conclave.semantics.transitions.execution_log import RuleExecution
from conclave.semantics.transitions.system import CellState, LabelBlock, Predicate

Words = NDArray[np.uint64]

_GOLDEN_SECTION = 0.618

_MIN_STEPS = 140
"""Comparing so many steps with machine code takes a few milliseconds."""


@activity(AUDIT)
@unmetered()
def audit_search(exploration: Exploration, atoms: Sequence[Atom] = ()) -> UnreachedCode:
    """Compare the compiled model with Python, and return the lines of the author's rules that no step ran.

    Call it when the search is complete. Raises ``AuditError``.

    atoms: those that the resets of a reduction must keep, though they are compiled only later.
    """
    samples = list(exploration.compiled.samples(exploration.search.remote_records()))
    audit = _SearchAudit(exploration)
    for sample in samples:
        audit.check_sample(sample)

    if exploration.system.gaps is not None:
        from conclave.engines.audit.gaps import audit_gaps

        audit_gaps(exploration.compiled, exploration.system.gaps)

    _audit_dead_values(exploration, exploration.compiled.system.predicates, atoms)

    if exploration.has_random_access:
        budget = SampleBudget(_MIN_STEPS, exploration.search.states)
        for state in _in_random_order(exploration):
            audit.check_state(state, budget)
            exploration.request.deadline.attend()
            if budget.is_spent or exploration.is_out_of_time:
                break
    else:
        from conclave.engines.audit.random_runs import RandomRunAudit

        RandomRunAudit(exploration.compiled.system, (), exploration.search.states).confirm(())

    # A resumed or reduced search has not taken every step, so it cannot tell which lines are unreached.
    is_resumed = exploration.persistent is not None and exploration.persistent.resumed is not None
    if (
        is_resumed
        or exploration.system.reduction
        or exploration.system.ignored
        or not is_user_class(type(exploration.model))
    ):
        return UnreachedCode()

    from conclave.engines.audit.unreached import find_unreached

    taken = (sample.branches for sample in samples if not isinstance(sample.subjects[0], RuleExecution))
    return find_unreached(exploration.compiled.system, {node for branches in taken for node, _ in branches})


@activity(AUDIT)
@unmetered()
def audit_atoms(exploration: Exploration) -> None:
    """Compare the predicates that were evaluated after the search, such as the atoms of temporal formulas."""
    if isinstance(exploration.native, NativeSystem) and Traits.of(exploration.model).has_compiled_steps:
        audit = _SearchAudit(exploration)
        for sample in exploration.compiled.samples(only_later=True):
            audit.check_sample(sample)
        if not exploration.system.reduction:  # else the audit of the search has asked the atoms
            _audit_dead_values(exploration, exploration.compiled.system.later_predicates)


def _audit_dead_values(exploration: Exploration, predicates: Sequence[Predicate], atoms: Sequence[Atom] = ()) -> None:
    native = exploration.compiled
    system = native.system
    if not system.reduction and not system.model.counting:
        return
    from conclave.engines.audit.dead_variables import audit_dead_variables, reader_of, readers_of

    readers = [*readers_of(predicates), *map(reader_of, atoms)]
    stored = None
    if exploration.has_random_access:
        stored = (system.decode(native.layout.unpack(words)) for words in _in_random_order(exploration))
    audit_dead_variables(system, system.model, system.reduction.resets if system.reduction else (), readers, stored)


def _in_random_order(exploration: Exploration) -> Iterator[Words]:
    """Yield all states in golden-ratio strides, so that the first few already cover all depths."""
    search = exploration.all_in_memory
    stride = int(_GOLDEN_SECTION * search.states) or 1
    # Only a stride that is coprime to the number of states visits them all.
    while gcd(stride, search.states) != 1:
        stride += 1
    return (search.state(count * stride % search.states) for count in range(1, search.states + 1))


class _SearchAudit:
    """Compares the machine code of a search with the interpreter."""

    def __init__(self, exploration: Exploration) -> None:
        self._native = exploration.compiled
        self._system = self._native.system
        self._comparison = StateComparison(self._system)
        self._step = self._native.address("step")
        self._check = ctypes.CFUNCTYPE(ctypes.c_uint64, ctypes.c_void_p, ctypes.c_uint64)(self._native.check)
        self._kinds = np.zeros(self._system.labels + 1, np.uint32)
        model = type(self._system.model)
        self._has_bounds = bool(self._system.horizon) or "within" in reachable_names(model, model.rule_names)
        self._later_predicates = {predicate.python: predicate for predicate in self._system.later_predicates}

    def check_sample(self, sample: BranchSample) -> None:
        """Compare the subject of a sample: some instances of a rule, or one predicate."""
        subject = sample.subjects[0]
        cells = self._native.layout.unpack(sample.state)
        state = self._system.decode(cells)
        if isinstance(subject, Predicate):
            self._check_predicates(sample.state, cells, state, only=subject)
        elif subject.rule >= len(self._system.model.rules):  # the state is at the horizon
            self._check_all_steps(sample.state, cells, state)
        else:
            self._check_instances(sample, subject.rule, cells, state)

    def _check_instances(self, sample: BranchSample, rule_index: int, cells: CellState, state: State) -> None:
        rule = self._system.rules[rule_index]
        wanted = {instance.arguments for instance in sample.subjects if not isinstance(instance, Predicate)}

        if rule.network is None and all(len(arguments) == len(rule.parameters) for arguments in wanted):
            steps = [Step(rule.name, arguments) for arguments in wanted]
        else:
            # An instance names only the link or the bag. The messages in it come from the state.
            steps = list(self._comparison.interpreter.steps(state, [rule]))
            if rule.network is not None:
                steps = [step for step in steps if instance_arguments(rule, step) in wanted]
            else:
                wanted = {block.arguments for block in self._system.blocks}

        def is_wanted(block: LabelBlock) -> bool:
            return block.rule == rule_index and block.arguments in wanted

        self._check_steps(sample.state, cells, state, steps, is_wanted)

    def check_state(self, words: Words, budget: SampleBudget) -> None:
        """Compare all steps and all predicates, and charge them to the budget."""
        cells = self._native.layout.unpack(words)
        state = self._system.decode(cells)
        tried = self._check_all_steps(words, cells, state)
        self._check_predicates(words, cells, state, only=None)
        budget.count_state()
        budget.count_steps(tried)

    def _check_all_steps(self, words: Words, cells: CellState, state: State) -> int:
        """Compare all steps, and return their number."""
        steps = list(self._comparison.interpreter.steps(state))
        if self._check_steps(words, cells, state, steps, lambda block: True):
            self._comparison.check_at_horizon(state, cells, steps)
        return len(steps)

    def _check_steps(
        self,
        words: Words,
        cells: CellState,
        state: State,
        steps: Sequence[Step],
        is_wanted: Callable[[LabelBlock], bool],
    ) -> bool:
        """Compare Python's ``steps`` with the compiled ones of some blocks; True if the state is at the horizon."""
        transitions = successors(self._step, words, self._native.fanout, self._kinds.ctypes.data)
        if transitions is None:
            assert self._system.reduction, "a complete search has met no model error"
            return False  # a link is full in a state between two confluent steps

        system = self._system
        is_at_horizon = False
        compiled: dict[Step, CellState | None] = {}
        for after, label in zip(transitions[0], transitions[1].tolist(), strict=True):
            block = system.block_of(label)
            if block.rule >= len(system.model.rules):
                is_at_horizon = True
            elif is_wanted(block):
                compiled[system.step(label, cells)] = self._native.layout.unpack(after)

        self._comparison.check_steps(state, cells, steps, compiled)
        if self._has_bounds and not is_at_horizon:
            self._comparison.check_not_at_horizon(state, (step for step in steps if step not in compiled))
        return is_at_horizon

    def _check_predicates(self, words: Words, cells: CellState, state: State, only: Predicate | None) -> None:
        for index, predicate in enumerate(self._system.predicates):
            if only is None or predicate is only:
                violated = self._check(words.ctypes.data, index // PER_CHECK)
                if violated >> ERROR_BIT:  # the bit does not tell which predicate of the part has the error
                    compiled = value_of(predicate, cells)
                else:
                    compiled = not violated >> index % PER_CHECK & 1
                self._comparison.check_predicate(state, predicate, compiled)

        for python, predicate in self._later_predicates.items():
            if only is None or python is only.python:
                self._comparison.check_predicate(state, predicate, value_of(predicate, cells))
