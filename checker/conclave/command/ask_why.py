"""The option ``--why`` of ``conclave run`` and ``conclave replay``: questions about the run that is shown."""

from __future__ import annotations

import shlex
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import TYPE_CHECKING, Any

from conclave.base.deadline import GaveUp
from conclave.base.errors import UsageError

if TYPE_CHECKING:
    from conclave.engines.counterexamples.questions.answering import Answers
    from conclave.engines.counterexamples.questions.question import Question
    from conclave.language.model import Model
    from conclave.semantics.results.answers import Answer
    from conclave.semantics.results.verdict import Verdict

_FACT_INDENT = "    "


@dataclass(frozen=True)
class Replies:
    """The answers about the run of the verdict on ``property``, which is None if there is no run."""

    property: str | None = None
    answers: tuple[Answer, ...] = ()


def parse_questions(texts: Sequence[str], model: Model) -> list[Question]:
    """Raise ``UsageError`` for a question that is wrong whatever the search finds."""
    if not texts:
        return []
    from conclave.engines.counterexamples.questions.question import parse_question
    from conclave.semantics.interpreter.subject import Traits
    from conclave.semantics.traces.trace_text import printable

    if Traits.of(model).holds_objects:
        raise UsageError("--why does not work with actors and programs: --all shows what each of their steps changes")
    questions = []
    for text in texts:
        try:
            questions.append(parse_question(text, model))
        except UsageError as error:
            raise UsageError(f"--why {printable(shlex.quote(text))}: {error}") from None
    return questions


def answer_questions(questions: Sequence[Question], verdict: Verdict | None) -> Replies:
    if not questions:
        return Replies()
    from conclave.engines.counterexamples.questions.answering import Answers
    from conclave.semantics.results.answers import Answer

    if verdict is None or verdict.trace is None:
        return Replies(None, tuple(Answer(one.text, "there is no counterexample to ask") for one in questions))
    run = Answers(verdict.trace)
    return Replies(verdict.property, tuple(_limited_answer(run, one, verdict.property) for one in questions))


def _limited_answer(run: Answers, question: Question, name: str) -> Answer:
    """Return as much of the answer as the limits allow."""
    from conclave.semantics.interpreter.expression_limits import OUT_OF_TIME, evaluate_limited
    from conclave.semantics.results.answers import Answer

    answers, ending = evaluate_limited(partial(_growing_answers, run, question, name))
    if not ending:
        return answers[-1]
    if ending == OUT_OF_TIME:
        ending += "; give more with --seconds"
    if not answers:
        return Answer(question.text, f"no answer: {ending}")
    return replace(answers[-1], text=f"{answers[-1].text} (without the lines behind it: {ending})")


def _growing_answers(run: Answers, question: Question, name: str) -> Iterator[Answer]:
    from conclave.checking.shrinking import effort
    from conclave.semantics.results.answers import Answer

    try:
        if value := run.bare_value(question):
            yield value
        yield run.answer(question)
    except (GaveUp, MemoryError):
        raise
    except Exception as error:  # No failure may cost the verdict.
        yield Answer(question.text, effort.failure_note("this answer", name, error))


def print_replies(replies: Replies, verbose: bool) -> None:
    for answer in replies.answers:
        print("\n" + "\n".join(_rows(answer, replies.property, verbose)))


def _rows(answer: Answer, name: str | None, verbose: bool) -> list[str]:
    from conclave.command.terminal import terminal_width
    from conclave.semantics.results.finding_rows import finding_rows, without_details, wrapped

    width = terminal_width()
    run = "" if name is None else f", in the run for {name}"
    rows = wrapped(f"--why {shlex.quote(answer.question)}{run}: {answer.text}", "", 4, width)
    for section in answer.sections:
        rows += wrapped(f"{section.heading}:", "  ", 4, width)
        facts = section.facts if verbose else without_details(section.facts)
        rows += (_FACT_INDENT + row for row in finding_rows(facts, width - len(_FACT_INDENT)))
    if answer.further:
        options = " ".join(f"--why={shlex.quote(question)}" for question in answer.further)
        rows += (row.replace("--why=", "--why ") for row in wrapped(f"To go on: {options}", "  ", 4, width))
    return rows


def replies_as_dict(replies: Replies) -> dict[str, Any]:
    """Return the key ``answers`` of ``--json``, if anything was asked."""
    from conclave.command.as_json import answer_as_dict

    if not replies.answers:
        return {}
    return {"answers": [answer_as_dict(answer, replies.property) for answer in replies.answers]}
