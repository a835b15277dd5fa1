"""Answers the questions about one run. An expression is explained by the cells that it reads.

An answer ends with further questions: one for each value that its lines have read. The answer to the ready question of
a violation also proposes the other questions about its property.
"""

import linecache
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import replace
from functools import cached_property
from itertools import zip_longest
from typing import Any

from conclave.base.numerals import plural
from conclave.explaining.answers import Section, WhyAnswer
from conclave.explaining.expressions.expression_names import SELF, outer_names
from conclave.explaining.expressions.shortening import shortened, with_magnitudes
from conclave.explaining.expressions.shown_values import ShownValue, value_in
from conclave.explaining.why.finding_rows import without_details
from conclave.explaining.why.questions.bad_state import BadState
from conclave.explaining.why.questions.listing import Listing
from conclave.explaining.why.questions.missed_goal import MissedGoal, misses_goal
from conclave.explaining.why.questions.question import PropertyName, RulePattern, WhyQuestion, cell_named
from conclave.explaining.why.questions.reads import entries_of
from conclave.explaining.why.questions.rules import RuleAnswers
from conclave.explaining.why.questions.values import ValueAnswers
from conclave.explaining.why.slicing.history import LOOK_BACK, History
from conclave.explaining.why.slicing.obstacles import describe_state
from conclave.explaining.why.slicing.wording import Wording, own_names
from conclave.hints.recording.cells import show_cell
from conclave.hints.recording.events import Cell, Value, cells_read
from conclave.language.formulas.formula import Formula
from conclave.language.properties import Property
from conclave.semantics.results.deciding_lines import DecidingFact, DecidingLine, Reading
from conclave.semantics.traces.trace import Trace
from conclave.semantics.traces.trace_text import format_step
from conclave.semantics.traces.variable_choice import UserExpression

_MAX_CELLS = 4
"""Of more cells that an expression reads, only those with the latest writes are explained."""
_MAX_FURTHER = 6
_MAX_READINGS = 100
_MAX_READING_LENGTH = 200
_FILE = "<question>"


class WhyAnswerer:
    def __init__(self, trace: Trace, target: Property | Formula | None = None, look_back: int = LOOK_BACK) -> None:
        """``target`` is the state property, or the formula with resolved atoms, that the run violates."""
        self._target = target
        self._trace = trace
        self._model = trace.model
        self._wording = Wording(History(trace, look_back))
        self._listing = Listing(self._wording)
        self._values = ValueAnswers(self._listing)
        self._rules = RuleAnswers(self._listing, self._values)
        self._functions: dict[UserExpression, Callable[[Any], Any]] = {}
        self._shown: dict[tuple[UserExpression, int], ShownValue] = {}

    def answer(self, question: WhyQuestion) -> WhyAnswer:
        if isinstance(question.subject, PropertyName):
            return self.of_property(question.text)
        steps = len(self._trace)
        if question.step is not None and question.step > steps:
            return WhyAnswer(question.text, f"there is no step {question.step}: the run has {plural(steps, 'step')}")
        answer = self._answer(question, steps if question.step is None else question.step)
        answer = replace(answer, sections=tuple(map(_with_values_once, answer.sections)))
        further = self._further(answer)
        if self._target is not None and self._violation.questions[:1] == [question.text]:
            further = _in_turns(further, self._violation.questions[1:])
        further = [text for text in dict.fromkeys(further) if text != question.text]
        return replace(answer, further=tuple(further[:_MAX_FURTHER]))

    def of_property(self, question: str) -> WhyAnswer:
        """Return the rows of *Why*, and the questions about the values that the property reads."""
        section = Section("the deciding lines", tuple(self._violation.rows()))
        further = tuple(self._violation.questions[:_MAX_FURTHER])
        return WhyAnswer(question, "this run violates it", len(self._trace), (section,), further)

    @property
    def _is_goal_missed(self) -> bool:
        return self._target is not None and misses_goal(self._trace, self._target)

    @property
    def _is_state_bad(self) -> bool:
        return self._target is not None and not self._is_goal_missed

    @cached_property
    def _violation(self) -> BadState | MissedGoal:
        if self._target is not None and self._is_goal_missed:
            return MissedGoal(self._wording, self._target)
        return BadState(self._listing, self._target)

    def bare_value(self, question: WhyQuestion) -> WhyAnswer | None:
        """Return the value of an expression without the lines behind it, which take far longer. Else return None."""
        steps = len(self._trace)
        if not isinstance(question.subject, UserExpression) or (question.step or 0) > steps:
            return None
        at = min(steps if question.step is None else question.step, len(self._trace.states) - 1)
        return WhyAnswer(question.text, self._value_text(question.topic, question.subject, at), at)

    def _answer(self, question: WhyQuestion, number: int) -> WhyAnswer:
        subject = question.subject
        step = self._trace[number - 1] if question.step else None
        if step and (subject is None or (isinstance(subject, RulePattern) and subject.matches(step.rule, step.step))):
            text = f"step {number} is {format_step(self._model, step)}"
            return WhyAnswer(question.text, text, number, self._rules.of_step(number))
        return self.in_state(question, number)

    def in_state(self, question: WhyQuestion, number: int) -> WhyAnswer:
        """Answer a question about a value or a rule for the state after a step, whichever step the question has."""
        subject = question.subject
        if isinstance(subject, RulePattern):
            text = f"the rule {question.topic} up to step {number}" if number else f"the rule {question.topic}"
            return WhyAnswer(question.text, text, number, self._rules.sections(subject, number))

        at = min(number, len(self._trace.states) - 1)  # a step that fails has no state
        if isinstance(subject, UserExpression):
            return self._of_expression(question, subject, at)
        cell = cell_named(self._model, question.topic)  # the run may have other nodes than were asked for
        if cell is None:
            return WhyAnswer(question.text, f"this run has no {question.topic}")
        text = f"{question.topic} = {show_cell(self._model, cell, self._trace.states[at])} {describe_state(at)}"
        return WhyAnswer(question.text, text, at, tuple(self._of_cells([cell], at)))

    def last_writes(self, cell: Cell, at: int) -> list[Section]:
        """Return the part of an answer that takes little work."""
        return [self._values.last_write(entry, at) for entry in entries_of(self._model, cell)[:_MAX_CELLS]]

    def start_of_stretch(self, question: WhyQuestion, at: int) -> int:
        """Return the first state with the same last writes of a value, or the same start of a rule's timer."""
        subject = question.subject
        if isinstance(subject, RulePattern):
            return self._rules.timer_since(subject, at)
        if isinstance(subject, UserExpression):
            return at  # what it reads may differ in each state
        assert isinstance(subject, Cell)
        return max(self._wording.writer(cell, at).number for cell in entries_of(self._model, subject))

    def _value_text(self, topic: str, expression: UserExpression, at: int) -> str:
        if (expression, at) not in self._shown:
            self._shown[expression, at] = value_in(expression, self._model, self._trace.states[at])
        value = self._shown[expression, at]
        if value.is_error:
            return f"{topic} fails {describe_state(at)}: {value.text}"
        return f"{topic} = {value.text} {describe_state(at)}"

    def _of_expression(self, question: WhyQuestion, expression: UserExpression, at: int) -> WhyAnswer:
        text = self._value_text(question.topic, expression, at)
        values = self._read_by(expression, at)
        lines = tuple(_short_line(line) for line in self._listing.of_values(values, at) if line.position.file != _FILE)
        cells = cells_read(values)
        sections = list(self._of_cells(cells, at))
        if lines or len(cells) != 1:
            parts = [part for value in values for part in value.sources]  # the only value is that of the function
            readings = "; ".join(map(str, _short_readings(self._wording.readings(parts, at))))
            fact = DecidingFact("these lines compute it", lines) if lines else DecidingFact(readings or "no variable")
            sections.insert(0, Section("what it reads", (fact,)))
        return WhyAnswer(question.text, text, at, tuple(sections))

    def _read_by(self, expression: UserExpression, at: int) -> tuple[Value, ...]:
        if expression not in self._functions:
            self._functions[expression] = self._recordable(expression)
        return self._wording.history.recorder.call(self._functions[expression], self._trace.states[at]).values

    def _recordable(self, expression: UserExpression) -> Callable[[Any], Any]:
        """Return an expression as a function whose source can be read, as the recorder needs it."""
        text = f"def value({SELF}):\n    return {expression.source}\n"
        linecache.cache[_FILE] = len(text), None, text.splitlines(keepends=True), _FILE
        defined: dict[str, Callable[[Any], Any]] = {}
        exec(compile(text, _FILE, "exec"), outer_names(self._model), defined)
        return defined["value"]

    def _of_cells(self, cells: Iterable[Cell], at: int) -> Iterator[Section]:
        entries = dict.fromkeys(entry for cell in cells for entry in entries_of(self._model, cell))
        latest = sorted(entries, key=lambda cell: -self._wording.writer(cell, at).number)
        for cell in latest[:_MAX_CELLS]:
            yield from self._values.origins(cell, at)
            # Unless the run is stuck with a value, a step that has just written it leaves no time for a change.
            is_fresh = 0 < at == self._wording.writer(cell, at).number and self._is_state_bad
            for section in self._values.missing_changes(cell, at):
                yield _as_detail(section) if is_fresh else section
        if rest := latest[_MAX_CELLS:]:
            yield Section("the other values", tuple(DecidingFact(str(self._wording.cell(cell, at))) for cell in rest))

    def _further(self, answer: WhyAnswer) -> list[str]:
        """Return a question for each cell that a line has read: the author's first, and the last written first."""
        end = min(answer.step or 0, len(self._trace.states) - 1)
        titles = [section.title for section in answer.sections]
        facts = without_details([fact for section in answer.sections for fact in section.facts])
        questions: dict[tuple[Cell, int], str] = {}
        for line in (line for fact in facts for line in fact.lines):
            at = line.step - 1 if line.step else end
            for reading in line.readings:
                cell = cell_named(self._model, reading.name) if reading.origin else None
                if cell is None or (written := self._wording.writer(cell, at).number) != (reading.step or 0):
                    continue  # It was read in another state, or after a write of the same step.
                is_current = written == self._wording.writer(cell, end).number
                if is_current and any(title.endswith(f" {reading.name}") for title in titles):
                    continue
                asked = end if is_current and self._is_goal_missed else at  # Then all that fails to change it counts.
                step = "" if asked == len(self._trace) else f"@{asked}"
                questions.setdefault((cell, written), reading.name + step)
        own = own_names(self._model)
        return [questions[key] for key in sorted(questions, key=lambda key: (key[0].variable not in own, -key[1]))]


def _in_turns(first: Sequence[str], second: Sequence[str]) -> list[str]:
    """Merge two lists, with two of the first for each of the second."""
    pairs = zip_longest(first[::2], first[1::2], second)
    return [text for texts in pairs for text in texts if text is not None]


def _as_detail(section: Section) -> Section:
    return replace(section, facts=tuple(replace(fact, is_detail=True) for fact in section.facts))


def _with_values_once(section: Section) -> Section:
    """Make a detail of each value that an earlier line of its fact shows, or of its section if it is in the state."""
    shown: set[object] = set()

    def once(fact: DecidingFact, line: DecidingLine, reading: Reading) -> Reading:
        version = reading.name, reading.value, reading.step if reading.origin else fact.text
        is_repeated = version in shown
        if not line.is_detail and not reading.is_detail:
            shown.add(version)
        return replace(reading, is_detail=reading.is_detail or is_repeated)

    facts = []
    for fact in section.facts:
        lines = (replace(line, readings=tuple(once(fact, line, one) for one in line.readings)) for line in fact.lines)
        facts.append(fact if fact.is_detail else replace(fact, lines=tuple(lines)))
    return replace(section, facts=tuple(facts))


def _short_line(line: DecidingLine) -> DecidingLine:
    note = shortened(with_magnitudes(line.note))
    return replace(line, readings=_short_readings(line.readings), note=note)


def _short_text(text: str) -> str:
    return shortened(with_magnitudes(text), _MAX_READING_LENGTH)


def _short_readings(readings: Sequence[Reading]) -> tuple[Reading, ...]:
    """An expression may compute any number of values, of any size. Those with an origin are parts of the state."""
    shown = [
        one if one.origin else replace(one, name=_short_text(one.name), value=_short_text(one.value))
        for one in readings[:_MAX_READINGS]
    ]
    if rest := len(readings) - len(shown):
        shown.append(Reading(plural(rest, "more value"), "…"))
    return tuple(shown)
