"""The timeline of a run that the user builds by hand. It has one entry for each step, so that each choice shows."""

from conclave.explaining.why.arrows import MessageOutcome
from conclave.language.model import Rule, RuleAction
from conclave.language.steps import Step
from conclave.semantics.traces.timeline import Direction, Timeline, TimelineEntry, format_seconds
from conclave.semantics.traces.trace import Trace, TraceStep
from conclave.semantics.traces.trace_text import printable
from conclave.systems.actors.steps import choice_lines
from conclave.systems.programs.model import ProgramSystem
from conclave.systems.programs.timeline.entries import TIME_PASSES, TimelineBuilder
from conclave.systems.programs.timeline.faults import Clause, describe_fault
from conclave.systems.programs.timeline.moments import Letter, Moment, Standings, process_of, ticks_of

_ROUTINE = {
    "on_start": "starts",
    "on_message": "gets",
    "on_segment": "gets",
    "pause": "is paused",
    "resume": "resumes",
    "lose_segment": "may lose a TCP segment in its next step",
    "preemption": "a thread may be preempted in its next step",
}


def describe_step(model: ProgramSystem, rule: Rule, step: Step) -> Clause:
    """Say what a step is in any state. The message that it takes, if any, is to follow the text."""
    moment = Moment(TraceStep(0, step, rule, (), None, None, (), (), None), 0)
    process = moment.process = process_of(moment.step)
    if rule.action is not RuleAction.METHOD:
        return Clause(None, "loses" if rule.action is RuleAction.LOSE else "duplicates")
    if moment.rule in _ROUTINE:
        return Clause(process, _ROUTINE[moment.rule])
    if moment.rule in ("on_timed", "on_untimed"):
        is_program = process is not None and model._constants.is_program[process]
        return Clause(process, "wakes up" if is_program else "a deadline expires")

    duration = format_seconds(model._constants.world.tick * ticks_of(moment.step))
    return describe_fault(model, moment, ()) or Clause(None, f"{duration} passes")


def stepwise_timeline(trace: Trace, first: int) -> Timeline:
    """See ``Narrator.stepwise_timeline``."""
    return _StepwiseBuilder(trace, everything=False, skipped=first - 1).timeline()


class _StepwiseBuilder(TimelineBuilder):
    def timeline(self) -> Timeline:
        groups = [self._entries_of(moment) for moment in self._moments[self._skipped :]]
        before = Standings(self._model).in_state(self._trace.states[self._skipped])
        self._complete([entry for group in groups for entry in group], dict(enumerate(before)))
        entries = [*map(self._merged, groups)]
        return Timeline([*map(printable, self._names)], entries)

    def _entries_of(self, moment: Moment) -> list[TimelineEntry]:
        known = len(self._keys)
        self._add_moment(moment)
        entries = sorted([*self._keys][known:], key=self._keys.__getitem__)
        if not entries or entries[0].text == TIME_PASSES:
            entries.insert(0, self._add_plain(moment))

        # Two enabled steps may differ in nothing but a choice of a library.
        shown = {line for entry in entries for line in entry.details}
        chosen = dict.fromkeys(moment.outcome.chosen if moment.outcome else ())
        entries[0].details += [line for line in choice_lines(chosen) if line not in shown]

        for entry in entries:
            entry.steps = [moment.number]
            entry.is_fault = moment.step.is_fault_of_environment
            entry.is_clock = moment.rule == "tick"
        return entries

    def _merged(self, entries: list[TimelineEntry]) -> TimelineEntry:
        """Return the first entry of a step, with the others as its details."""
        first, *others = entries
        for entry in others:
            if entry.process == first.process:
                place = "" if entry.place == first.place else entry.place
                first.details += [f"{place} {entry.text}".strip(), *entry.details]
                if entry.outcome:
                    first.outcome = entry.outcome
                    first.standing = entry.standing
            elif entry.process is not None:
                first.details.append(printable(f"{self._names[entry.process]} {entry.outcome}"))

            first.leaders = entry.leaders
            first.is_error |= entry.is_error
            if not first.peers:
                first.peers = entry.peers
                first.direction = entry.direction
        return first

    def _add_plain(self, moment: Moment) -> TimelineEntry:
        """Add the entry of a step that the timeline of a counterexample leaves out."""
        clause = describe_step(self._model, moment.step.rule, moment.step.step)
        entry = self._add(moment, -1, clause.process, clause.text)
        if letter := moment.received:
            entry.text += f" {self._payloads[letter]} from {self._names[letter.source]} to {self._names[letter.target]}"
        elif any(letter.is_prompt_reply for letter in moment.sent):
            entry.text = "goes on with a request"
        return entry

    def _trigger(self, moment: Moment, is_needed: bool) -> TimelineEntry:
        entry = super()._trigger(moment, is_needed=True) or self._add_plain(moment)
        note = self._note(moment)
        if not note.lines and note.threads and len(note.threads) == 1:  # it stays within one call of a library
            _, entry.position = note.threads[0]
        for reply in moment.sent:
            if reply.is_prompt_reply:
                entry.text += f" → {self._payloads[reply]}"
        if entry.direction is Direction.BOTH:  # the arrival of the reply has an entry of its own
            entry.direction = Direction.IN
        return entry

    # An entry tells nothing of later steps, which the user may undo.

    def _is_exchange(self, letter: Letter) -> bool:
        return False

    def _is_silent(self, letter: Letter) -> bool:
        return False

    def _answer(self, request: Letter) -> str:
        return ""

    def _fate(self, letter: Letter, subject: str = "") -> str:
        return " (never arrives)" if letter.fate is MessageOutcome.VANISHED else ""
