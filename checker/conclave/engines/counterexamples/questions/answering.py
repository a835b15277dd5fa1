"""Answers the questions about one run. An expression is explained by the cells that it reads."""

import linecache
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import replace
from typing import Any

from conclave.base.errors import ModelFault
from conclave.base.numerals import plural
from conclave.engines.counterexamples.questions.listing import Listing
from conclave.engines.counterexamples.questions.question import Question, RulePattern, cell_named, parts_of
from conclave.engines.counterexamples.questions.rules import RuleAnswers
from conclave.engines.counterexamples.questions.values import ValueAnswers
from conclave.engines.counterexamples.slicing.cells import cell_name, cell_type, show_cell
from conclave.engines.counterexamples.slicing.events import Cell
from conclave.engines.counterexamples.slicing.history import History
from conclave.engines.counterexamples.slicing.obstacles import describe_state
from conclave.engines.counterexamples.slicing.origins import cells_read
from conclave.engines.counterexamples.slicing.wording import Wording
from conclave.language.data.types import BoolType, MapType
from conclave.semantics.interpreter.expression_names import SELF, outer_names
from conclave.semantics.interpreter.user_expressions import UserExpression
from conclave.semantics.results.answers import Answer, Fact, Section
from conclave.semantics.traces.trace import Trace
from conclave.semantics.traces.trace_text import format_step

_MAX_CELLS = 4
"""Of more cells that an expression reads, only those with the latest writes are explained."""
_MAX_FURTHER = 5
_FILE = "<question>"


class Answers:
    def __init__(self, trace: Trace) -> None:
        self._trace = trace
        self._model = trace.model
        self._wording = Wording(History(trace))
        self._listing = Listing(self._wording)
        self.values = ValueAnswers(self._listing)
        self.rules = RuleAnswers(self._listing, self.values)

    def answer(self, question: Question) -> Answer:
        steps = len(self._trace)
        if question.step is not None and question.step > steps:
            return Answer(question.text, f"there is no step {question.step}: the run has {plural(steps, 'step')}")
        answer = self._answer(question, steps if question.step is None else question.step)
        return replace(answer, further=tuple(self._further(answer, question.topic))[:_MAX_FURTHER])

    def _answer(self, question: Question, number: int) -> Answer:
        subject = question.subject
        step = self._trace[number - 1] if number else None
        is_taken = isinstance(subject, RulePattern) and question.step and step and subject.matches(step.rule, step.step)
        if subject is None or is_taken:
            assert step is not None
            text = f"step {number} is {format_step(self._model, step)}"
            return Answer(question.text, text, number, self.rules.of_step(number))
        if isinstance(subject, RulePattern):
            text = f"the rule {question.topic} up to step {number}" if number else f"the rule {question.topic}"
            return Answer(question.text, text, number, self.rules.sections(subject, number))

        at = min(number, len(self._trace.states) - 1)  # a step that fails has no state
        if isinstance(subject, UserExpression):
            return self._of_expression(question, subject, at)
        cell = cell_named(self._model, question.topic)  # the run may have other nodes than were asked for
        if cell is None:
            return Answer(question.text, f"this run has no {question.topic}")
        text = f"{question.topic} = {show_cell(self._model, cell, self._trace.states[at])} {describe_state(at)}"
        return Answer(question.text, text, at, tuple(self._of_cells([cell], at)))

    def _of_expression(self, question: Question, expression: UserExpression, at: int) -> Answer:
        state = self._trace.states[at]
        try:
            outcome = f"= {expression.formatter(self._model)(expression.evaluator(self._model)(state))}"
            text = f"{question.topic} {outcome} {describe_state(at)}"
        except ModelFault as fault:
            text = f"{question.topic} fails {describe_state(at)}: {fault.problem}"

        values = self._wording.history.recorder.call(self._recordable(expression), state).values
        lines = tuple(line for line in self._listing.of_values(values, at) if line.position.file != _FILE)
        cells = cells_read(values)
        sections = list(self._of_cells(cells, at))
        if lines or len(cells) != 1:
            parts = [part for value in values for part in value.sources]  # the only value is that of the function
            readings = "; ".join(map(str, self._wording.readings(parts, at)))
            fact = Fact("these lines compute it", lines) if lines else Fact(readings or "no variable")
            sections.insert(0, Section("what it reads", (fact,)))
        return Answer(question.text, text, at, tuple(sections))

    def _recordable(self, expression: UserExpression) -> Callable[[Any], Any]:
        """Return an expression as a function whose source can be read, as the recorder needs it."""
        text = f"def value({SELF}):\n    return {expression.source}\n"
        linecache.cache[_FILE] = len(text), None, text.splitlines(keepends=True), _FILE
        defined: dict[str, Callable[[Any], Any]] = {}
        exec(compile(text, _FILE, "exec"), outer_names(self._model), defined)
        return defined["value"]

    def _of_cells(self, cells: Iterable[Cell], at: int) -> Iterator[Section]:
        entries = dict.fromkeys(entry for cell in cells for entry in self._entries(cell))
        latest = sorted(entries, key=lambda cell: -self._wording.writer(cell, at).number)
        for cell in latest[:_MAX_CELLS]:
            yield from self.values.sections(cell, at)
        if rest := latest[_MAX_CELLS:]:
            yield Section("the other values", tuple(Fact(str(self._wording.cell(cell, at))) for cell in rest))

    def _entries(self, cell: Cell) -> Sequence[Cell]:
        """Split a map that is read as a whole. The set that a node holds stays one value."""
        typ = cell_type(self._model, cell)
        if not isinstance(typ, MapType) or (cell.path and isinstance(typ.element_type, BoolType)):
            return [cell]
        return [entry for part in parts_of(self._model, cell) for entry in self._entries(part)]

    def _further(self, answer: Answer, topic: str) -> Iterator[str]:
        """Yield a question for each cell that a line has read, and that a step had written."""
        asked = {(topic, answer.step)}
        explained = {section.title.rpartition(" ")[2] for section in answer.sections}
        facts = (fact for section in answer.sections for fact in section.facts)
        for line in (line for fact in facts for line in fact.lines if not line.is_detail):
            for reading in line.readings:
                at = line.step - 1 if line.step else answer.step
                cell = cell_named(self._model, reading.name)
                if cell is None or at is None or reading.is_detail:
                    continue
                written = self._wording.writer(cell, at).number
                is_explained = (
                    reading.name in explained and written == self._wording.writer(cell, answer.step or 0).number
                )
                if (reading.step or 0) == written and not is_explained and (reading.name, written) not in asked:
                    asked.add((reading.name, written))
                    yield f"{cell_name(self._model, cell)}@{at}"
