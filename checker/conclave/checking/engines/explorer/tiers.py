"""Lets the model's own Python explore when compiling takes long, as a tiered compiler starts in its interpreter.

Counts decide this, never the clock, so a model is refused or answered in the same way on every machine.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from typing import TYPE_CHECKING

from conclave.base.deadline import deadline_scope, without_deadlines
from conclave.compiler.checks import mistakes_in, mistakes_in_source
from conclave.compiler.meter import WORK_PER_SECOND, Meter
from conclave.language.classes.bytecode import is_user_class
from conclave.runs.forecast import MAX_INTERPRETED_STATES
from conclave.runs.request import Request
from conclave.runs.verdict import Run, Verdict

if TYPE_CHECKING:
    from conclave.search.tabled import TabledSystem

PATIENCE = 9 * WORK_PER_SECOND // 2
"""The interpreter gets its turn once the compiler is expected to do this much work, in all searches of one check.

That turn costs a large model two seconds in vain. Raft with seven nodes and ZooKeeper with five stay below this limit.
"""
_FIRST_REVIEW_SHARE = 0.14
_REVIEW_SHARE = 0.03
"""The expected work is first estimated after the former share of ``PATIENCE``, and again after each latter one."""
_GLANCE_STATES = 200
"""At the first estimate, the interpreter looks whether a user's model has even fewer states than this."""
_NEAR_SHARE = 0.7
"""If that estimate, which tends to be low, reaches this share, the turn comes at once: it would repeat the glance."""


class _Tabled(BaseException):
    """Ends the compilation: the interpreter has found all states."""

    def __init__(self, native: TabledSystem) -> None:
        self.native = native


def check_in_tiers(request: Request, check: Callable[[Request, Meter | None, TabledSystem | None], Run]) -> Run:
    """Call ``check`` with a meter for the compiler, and again with the interpreter's table if that is ready first."""
    budget = request.budget
    if budget.has_many_states:
        return check(request, None, None)

    request = _reporting_once(request)
    meter = _meter_for(request)
    try:
        return check(request, meter, None)
    except _Tabled as tabled:
        native = tabled.native
    finally:
        budget.compiled = meter.work
        meter.on_limit = bool  # the system outlives this check

    from conclave.search.tabled import NeedsCompiler

    try:
        return check(request, None, native)
    except NeedsCompiler:  # for a predicate of a temporal property
        return check(request, None, None)


def _meter_for(request: Request) -> Meter:
    may_glance = is_user_class(type(request.model))

    def review() -> None:
        nonlocal may_glance
        expected = meter.work + meter.remaining()
        if expected >= (_NEAR_SHARE if may_glance else 1) * PATIENCE:
            _interpret(request, MAX_INTERPRETED_STATES)
            return

        if may_glance:
            may_glance = False
            _interpret(request, _GLANCE_STATES)
        meter.limit = meter.work + _REVIEW_SHARE * PATIENCE

    meter = Meter(_FIRST_REVIEW_SHARE * PATIENCE, review, work=request.budget.compiled)
    return meter


def _interpret(request: Request, max_states: int) -> None:
    """Raise ``_Tabled``, or return to let the compiler go on."""
    if request.budget.has_many_states:
        return

    # A call of a foreign function is refused only if the compiler gets to it. Python must not run it first.
    model = request.model
    properties = request.selection.states
    if mistakes_in_source(model) or mistakes_in(model, [p.function for p in properties if not p.is_about_steps]):
        return

    from conclave.runs.marks import TooMuchWork
    from conclave.search.tabled import NeedsCompiler, tabulate

    try:
        with without_deadlines(), deadline_scope(request.deadline):  # the compiler's limits do not apply
            raise _Tabled(tabulate(model, properties, max_states))
    except TooMuchWork:
        request.budget.has_many_states = max_states == MAX_INTERPRETED_STATES
    except NeedsCompiler:
        pass


def _reporting_once(request: Request) -> Request:
    """A search may have reported violations when a later predicate turns out to compile slowly."""
    report = request.on_verdict
    reported = set()

    def report_once(verdict: Verdict) -> None:
        if report is not None and verdict.property not in reported:
            reported.add(verdict.property)
            report(verdict)

    if report is None:
        return request
    changed = replace(request, on_verdict=report_once)
    vars(changed)["selection"] = request.selection
    return changed
