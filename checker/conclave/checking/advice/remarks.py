"""Facts that help to judge a counterexample: its stall, or that its loop has probability 0. They propose no change."""

from collections.abc import Iterator

from conclave.checking.advice.suggestion import Suggestion
from conclave.checking.advice.views import loop_without_draws
from conclave.checking.shrinking.fault_counts import count_faults
from conclave.checking.timing.races import TimedRun
from conclave.language.timeouts.parameters import SLOW_LINKS
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.results.advisor import Advisor
from conclave.semantics.results.election_properties import MAY_BE_ALMOST_SURE
from conclave.semantics.results.verdict import Outcome, Run, Verdict
from conclave.semantics.traces.random_loops import random_rules_in_loop
from conclave.semantics.traces.trace import Trace
from conclave.semantics.traces.trace_text import join_with_and


def name_stall(result: Run, verdict: Verdict, trace: Trace) -> Iterator[Suggestion]:
    if verdict.outcome is Outcome.VIOLATED and timing_of(trace.model).has_durations and count_faults(trace)[SLOW_LINKS]:
        yield Suggestion(
            f"the run that violates {verdict.property} has a stalled link; {SLOW_LINKS}=0 is no fix: it assumes "
            "that fault away, and checks a network that is never late"
        )


def name_repeated_draw(result: Run, verdict: Verdict, trace: Trace) -> Iterator[Suggestion]:
    """The scheduler picks the random numbers, and may pick the same ones forever."""
    loop = () if trace.loop_start is None else trace.steps[trace.loop_start :]
    has_random_rule = random_rules_in_loop(trace) and verdict.property in MAY_BE_ALMOST_SURE
    if (has_random_rule and not verdict.is_almost_sure) or any(map(Advisor.of(trace.model).picks_random_number, loop)):
        yield Suggestion(
            "the loop draws the same random numbers forever, which has probability 0. It shows a bug only if other "
            "numbers would not end it"
        )


def name_repeated_durations(result: Run, verdict: Verdict, trace: Trace) -> Iterator[Suggestion]:
    """Find candidates that block each other without a tie, although they can still elect a leader."""
    timing = timing_of(trace.model)
    is_trap = verdict.is_almost_sure and verdict.outcome is Outcome.VIOLATED
    if is_trap or not loop_without_draws(trace) or not timing.has_durations:
        return
    drawn = [name for name, timeout in timing.timeouts.items() if timeout.can_tie]
    if drawn and verdict.property in ("termination", "recovery") and TimedRun(trace).needs_bad_luck():
        yield Suggestion(
            f"the loop repeats the same durations of {join_with_and(drawn)} forever, which has probability 0: other "
            "random durations elect a leader from there. random=True rules out only endless ties, not all bad luck"
        )
