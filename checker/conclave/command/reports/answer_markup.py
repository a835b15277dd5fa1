"""Packs the answers of ``--why`` into a report, for the values in the table of each run.

A page cannot run the model, so the answers are computed in advance, within a budget of work. First comes one for each
*stretch*, the states in which a value has the same last write, from the end of the run backwards. What is left of the
budget goes to the other states. ``answers.js`` shows the nearest answer within the stretch, or else the command.
"""

import io
import re
from collections.abc import Iterator, Sequence
from contextlib import redirect_stdout, suppress
from functools import partial
from itertools import product, takewhile

from conclave.base.deadline import Deadline, OutOfTime, check_deadlines, under_deadline
from conclave.base.errors import UsageError
from conclave.base.work import RECORDED_STEP, spend
from conclave.command.reports.flow import LONG_RUN
from conclave.command.reports.markup import Markup, compressed_markup, element, join
from conclave.command.reports.state_table import StateTable
from conclave.command.reports.why_markup import findings_markup
from conclave.explaining.answers import Section
from conclave.explaining.expression_limits import evaluate_limited, expression_limits
from conclave.explaining.shrinking.effort import Effort
from conclave.explaining.why.finding_rows import without_details
from conclave.explaining.why.questions.answering import WhyAnswerer
from conclave.explaining.why.questions.question import WhyQuestion, parse_question
from conclave.hints.recording.events import Cell
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.results.verdict import Verdict
from conclave.semantics.traces.trace import Trace
from conclave.semantics.traces.variable_choice import UserExpression

_SHARE = 0.35
"""The work for the whole answers about one run, as a part of that for a *Why*."""
_SHARE_WITH_OVERRUN = 0.42
"""An answer that is not finished here is abandoned, since in a long run it could take all that is left."""
_SHARE_WITH_WRITES = 0.5
"""Up to here, the remaining stretches still get their last writes."""
_PART_IF_LONG = 0.3
"""A long run gets this part of each share, since drawing it takes seconds already."""
_STEPS_PER_ANSWER = 2
"""Beside its recordings, an answer costs as much as this many."""
_LOOK_BACK = 200
"""With more steps, one value that nothing assigns would use up the work for all answers."""
_ANY_SECTION = "any"
"""Several sections may have the same run, so the script puts its own into each link."""
_TIMER = re.compile(r"waited for (\w+)(.*)")


class PageAnswers:
    """Collects the hidden ``elements`` with the answers, one for each distinct run."""

    def __init__(self) -> None:
        self.elements: list[Markup] = []
        self._ids: dict[object, str] = {}

    def add(self, verdict: Verdict) -> str | None:
        """Return the id of the element for a verdict; None if it has no run that can be asked."""
        trace = verdict.trace
        if trace is None or Traits.of(trace.model).holds_objects:
            return None
        key = id(trace.model), trace.initial, *trace.names, trace.loop_start
        if key not in self._ids:
            self._ids[key] = f"_answers-{len(self._ids) + 1}"  # no slug has an underscore
            self.elements.append(_element(trace, verdict.property, self._ids[key]))
        return self._ids[key]


def _element(trace: Trace, name: str, element_id: str) -> Markup:
    table = StateTable(trace.model, trace.states, trace.choice)
    rows = {row["name"] for row in table.as_data(trace.states)["rows"]}
    questions = [_question(cell.path, trace) for row in table.rows if row.name in rows for cell in row.cells]

    asked = [question for question in questions if question is not None and not _is_abandoned(question)]
    compute = partial(_answers_in_budget, trace, name, asked)
    found = evaluate_limited(compute).items if trace.choice.expressions else list(compute())
    topics = (element("span", "" if question is None else question.topic) for question in questions)
    return element("div", *topics, compressed_markup(join(found)), id=element_id, hidden=True)


def _is_abandoned(question: WhyQuestion) -> bool:
    return isinstance(question.subject, UserExpression) and question.subject.source in expression_limits().abandoned


def _answers_in_budget(trace: Trace, name: str, questions: list[WhyQuestion]) -> Iterator[Markup]:
    effort = Effort(trace.model, name)
    with effort.on("the answers"), redirect_stdout(io.StringIO()):  # The author's code may print.
        yield from _answers(trace, questions, effort)


def _question(path: str, trace: Trace) -> WhyQuestion | None:
    """Return the question for a cell of the table: its rule for a timer, and none for a clock."""
    if timer := _TIMER.fullmatch(path):
        path = f"{timer[1]}({', '.join(re.findall(r'[^][]+', timer[2]))})"
    try:
        return parse_question(path, trace.model)
    except UsageError:
        return None


def _answers(trace: Trace, questions: list[WhyQuestion], effort: Effort) -> Iterator[Markup]:
    part = _PART_IF_LONG if len(trace) > LONG_RUN else 1
    is_spent = effort.portion(part * _SHARE)
    is_all_spent = effort.portion(part * _SHARE_WITH_WRITES)
    answers = WhyAnswerer(trace, look_back=_LOOK_BACK)
    overrun = Deadline(is_needless=effort.portion(part * _SHARE_WITH_OVERRUN), has_grace=False)

    def whole_answer(question: WhyQuestion, at: int) -> Sequence[Section] | None:
        with suppress(OutOfTime), under_deadline(overrun):
            return answers.in_state(question, at).sections
        check_deadlines()  # an outer one may have passed
        return None

    inner = []
    since = dict.fromkeys((question.topic for question in questions), len(trace.states))
    for at, question in product(reversed(range(len(trace.states))), questions):
        if is_all_spent():
            return
        if at >= since[question.topic]:
            inner.append((question, at, since[question.topic]))
            continue
        first = since[question.topic] = answers.start_of_stretch(question, at)
        if not is_spent() and (sections := whole_answer(question, at)) is not None:
            yield _markup(sections, question, first, at)
        elif isinstance(question.subject, Cell):
            yield _markup(answers.last_writes(question.subject, at), question, first, at, is_partial=True)

    for question, at, first in takewhile(lambda _: not is_spent(), inner):
        if (sections := whole_answer(question, at)) is not None:
            yield _markup(sections, question, first, at)


def _markup(
    sections: Sequence[Section], question: WhyQuestion, since: int, at: int, is_partial: bool = False
) -> Markup:
    spend(RECORDED_STEP, _STEPS_PER_ANSWER)
    parts = []
    for section in sections:
        parts += [element("h4", section.heading), findings_markup(without_details(section.facts), _ANY_SECTION)]
    return element("div", *parts, data_topic=question.topic, data_since=since, data_step=at, data_partial=is_partial)
