"""Lets the model's own Python explore when compiling takes long, as a tiered compiler starts in its interpreter.

Counts decide this, never the clock, so a model is refused or answered in the same way on every machine.
"""

import os
from collections.abc import Callable
from typing import TYPE_CHECKING

from conclave.base.deadline import under_deadline, without_deadlines
from conclave.language.classes.bytecode import is_user_class
from conclave.language.faults.partial_sends import last_sent_variables
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.compiler.checks import may_interpret_first
from conclave.semantics.compiler.meter import WORK_PER_SECOND, Meter
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import EXPLORER
from conclave.semantics.results.verdict import Run, Verdict
from conclave.workers.abandoning import Abandonable
from conclave.workers.log import logged_search, note_abandoned

if TYPE_CHECKING:
    from conclave.engines.search.tabled import TabledSystem, Tabulation

PATIENCE = 9 * WORK_PER_SECOND // 2
"""The interpreter takes turns once the compiler is expected to do this much work, in all searches of one check.

With less, it takes turns in vain at Raft with seven nodes and ZooKeeper with five, which
``tests/checking/adapters/test_tiers.py`` notices. With more, a tiny model with wide types waits for the compiler.
"""
_USER_SHARE = 0.5
"""The share of ``PATIENCE`` for a user's model, which may well be tiny."""
_FIRST_REVIEW_SHARE = 0.14
_REVIEW_SHARE = 0.03
"""The expected work is first estimated after the former share of ``PATIENCE``, and again after each latter one."""
WORK_PER_STATE = 45
"""The compiler does this much while the interpreter finds a state. A turn lasts while interpreting seems faster."""
MAX_INTERPRETED_STATES = 50_000
"""This caps what a model loses if it is both large and slow to compile."""


def check_in_tiers(request: Request, check: Callable[..., Run]) -> Run:
    """Call ``check`` with a ``meter`` for the compiler, and again with ``tabled`` if the interpreter is ready first."""
    if request.tactics.history.has_many_states or request.tactics.gaps is not None:  # only machine code saturates
        return check(request)

    request = reporting_once(request)
    turns = _Turns(request)
    try:
        with turns.compilation:
            return check(request, meter=turns.meter)
    finally:
        request.tactics.history.compiled = turns.meter.work
        turns.meter.on_limit = lambda: None  # the system outlives this check, and may compile further predicates

    from conclave.engines.search.tabled import NeedsCompiler

    def check_table(request: Request) -> Run:
        try:
            return check(request, tabled=turns.tabled)
        except NeedsCompiler:
            note_abandoned("a temporal property needs the compiler")
        return logged_search(EXPLORER, check, request)

    return logged_search("interpreter", check_table, request)


class _Turns:
    """The turns of the interpreter during one compilation. The work of the compiler, on ``meter``, triggers them."""

    def __init__(self, request: Request) -> None:
        self._request = request
        self._process = os.getpid()
        self._patience = PATIENCE * (_USER_SHARE if is_user_class(type(request.model)) else 1)
        self._tabulation: Tabulation | None = None
        self.tabled: TabledSystem | None = None
        self.compilation = Abandonable()
        self.meter = Meter(_FIRST_REVIEW_SHARE * PATIENCE, self._review, work=request.tactics.history.compiled)

    def _review(self) -> None:
        """Abandon the compilation, or return to let the compiler go on."""
        if os.getpid() != self._process:  # another engine has inherited the system, and compiles a predicate
            return
        meter = self.meter
        expected = meter.work + meter.remaining()
        max_states = min(expected / WORK_PER_STATE, MAX_INTERPRETED_STATES)
        is_due = expected >= self._patience and max_states > self._request.tactics.history.expected_states
        if not is_due or self._interpret(max_states):
            meter.limit = meter.work + _REVIEW_SHARE * PATIENCE

    def _interpret(self, max_states: float) -> bool:
        """Take a turn. Return whether another one may help."""
        from conclave.engines.search.tabled import NeedsCompiler, Tabulation
        from conclave.semantics.interpreter.marks import TooMuchWork

        request = self._request
        model = request.model
        properties = request.selection.states
        # The table skips steps by what their methods read, which hidden variables are not.
        if timing_of(model).has_durations or last_sent_variables(model):
            return False
        if not may_interpret_first(model, [p.function for p in properties if not p.is_about_steps]):
            return False

        try:
            with without_deadlines(), under_deadline(request.deadline):  # the compiler's limits do not apply
                self._tabulation = self._tabulation or Tabulation(model, properties)
                self.tabled = self._tabulation.advance(max_states)
        except TooMuchWork:
            request.tactics.history.has_many_states = True
            return False
        except NeedsCompiler:
            return False

        if self.tabled is not None:
            self.compilation.abandon("the interpreter is faster")
        history = request.tactics.history
        history.expected_states = max(history.expected_states, self._tabulation.table.forecast)
        return True


def reporting_once(request: Request) -> Request:
    """A search may have reported violations when it is started again."""
    report = request.listener.on_verdict
    reported = set()

    def report_once(verdict: Verdict) -> None:
        if report is not None and verdict.property not in reported:
            reported.add(verdict.property)
            report(verdict)

    return request if report is None else request.with_listener(on_verdict=report_once)
