"""Notes on the verdict about ``recovery``: what its weaker form covers, and what other engines leave out."""

from collections.abc import Iterator

from conclave.language.election import Election
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.results.notes import DetailNote
from conclave.semantics.results.verdict import Outcome, Run

_RECOVERY = "recovery"


def recovery_notes(result: Run) -> Iterator[str]:
    model = result.model
    verdict = next((verdict for verdict in result.verdicts if verdict.property == _RECOVERY), None)
    if verdict is None or not isinstance(model, Election):
        return

    if verdict.outcome is Outcome.HOLDS and verdict.failover is None and timing_of(model).has_durations:
        yield "the longest time without a leader needs --engine explorer; other engines check a limit, leader_within="

    has_rules = Traits.of(model).has_editable_rules
    if verdict.outcome is Outcome.HOLDS and has_rules and model.takes_turns():
        reason = "leaders take turns"
        if type(model).leader_of is Election.leader_of:
            reason = "the model has no leader_of(i)"
        note = f"recovery means that a live node leads infinitely often, and not that it is the same one: {reason}"
        yield DetailNote(note)  # the line of the verdict has this in brief
