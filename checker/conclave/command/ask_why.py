"""The option ``--why`` of ``conclave run`` and ``conclave replay``: questions about the run that is shown."""

import shlex
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import TYPE_CHECKING, Any

from conclave.base.commands import command_line
from conclave.base.errors import UsageError
from conclave.base.extras import extra

if TYPE_CHECKING:
    from conclave.explaining.answers import WhyAnswer
    from conclave.explaining.why.questions.answering import WhyAnswerer
    from conclave.explaining.why.questions.question import WhyQuestion
    from conclave.language.model import Model
    from conclave.semantics.results.verdict import Verdict

_FACT_INDENT = "    "


@dataclass(frozen=True)
class Reply:
    """An answer about the run of the verdict on ``property``, which is None if there is no run."""

    answer: WhyAnswer
    property: str | None = None
    is_about_property: bool = False


@dataclass(frozen=True)
class Replies:
    replies: tuple[Reply, ...] = ()


def parse_questions(texts: Sequence[str], model: Model) -> list[WhyQuestion]:
    """Raise ``UsageError`` for a question that is wrong whatever the search finds."""
    if not texts:
        return []
    from conclave.explaining.why.questions.question import parse_question
    from conclave.semantics.interpreter.subject import Traits
    from conclave.semantics.traces.trace_text import printable

    if Traits.of(model).holds_objects:
        problem = "--why does not work with actors and programs, or with executable nodes"
        raise UsageError(f"{problem}: --all shows what each of their steps changes")
    questions = []
    for text in texts:
        try:
            questions.append(parse_question(text, model))
        except UsageError as error:
            raise UsageError(f"--why {printable(shlex.quote(text))}: {error}") from None
    return questions


def answer_questions(
    questions: Sequence[WhyQuestion], verdict: Verdict | None, others: Sequence[Verdict] = ()
) -> Replies:
    """Ask the run of ``verdict``. The name of another property asks its own run, if that is among ``others``."""
    if not questions:
        return Replies()
    from conclave.explaining.answers import WhyAnswer
    from conclave.explaining.why.questions.question import PropertyName

    if verdict is None or verdict.trace is None:
        return Replies(tuple(Reply(WhyAnswer(one.text, "there is no counterexample to ask")) for one in questions))
    run = _run_of(verdict)
    replies = []
    for question in questions:
        if isinstance(question.subject, PropertyName):
            replies.append(_about_property(question, question.subject.name, verdict, others))
        else:
            replies.append(Reply(_limited_answer(run, question, verdict.property), verdict.property))
    return Replies(tuple(replies))


def _run_of(verdict: Verdict) -> WhyAnswerer:
    from conclave.explaining.shrinking.deciding_lines import target_of
    from conclave.explaining.why.questions.answering import WhyAnswerer
    from conclave.semantics.results.verdict import Outcome

    assert verdict.trace is not None
    is_violated = verdict.outcome is Outcome.VIOLATED
    return WhyAnswerer(verdict.trace, target_of(verdict.trace.model, verdict.property) if is_violated else None)


def _about_property(question: WhyQuestion, name: str, shown: Verdict, others: Sequence[Verdict]) -> Reply:
    from conclave.explaining.answers import WhyAnswer
    from conclave.semantics.results.verdict import Outcome

    failed = (one for one in (shown, *others) if one.outcome in (Outcome.VIOLATED, Outcome.MODEL_ERROR))
    verdict = next((one for one in failed if one.property == name and one.trace is not None), None)
    if verdict is None:
        remedy = f"conclave run with --property {shlex.quote(name)} looks for one"
        return Reply(WhyAnswer(question.text, f"there is no counterexample to {name} to ask; {remedy}"))
    answer = _limited_answer(_run_of(verdict), question, name)
    if verdict is not shown:  # Further questions would go to the run that is shown.
        answer = replace(answer, further=())
    return Reply(answer, name, is_about_property=True)


def _limited_answer(run: WhyAnswerer, question: WhyQuestion, name: str) -> WhyAnswer:
    """Return as much of the answer as the limits allow."""
    from conclave.explaining.answers import WhyAnswer
    from conclave.explaining.expression_limits import OUT_OF_TIME, evaluate_limited

    answers, ending = evaluate_limited(partial(_growing_answers, run, question, name))
    if not ending:
        return answers[-1]
    if ending == OUT_OF_TIME:
        ending += "; give more with --seconds"
    if not answers:
        return WhyAnswer(question.text, f"no answer: {ending}")
    return replace(answers[-1], text=f"{answers[-1].text} (without the lines behind it: {ending})")


def _growing_answers(run: WhyAnswerer, question: WhyQuestion, name: str) -> Iterator[WhyAnswer]:
    from conclave.explaining.answers import WhyAnswer

    with extra(f"the answer to {question.text} for {name}"):
        if value := run.bare_value(question):
            yield value
        yield run.answer(question)
        return
    yield WhyAnswer(question.text, "no answer")


def print_replies(replies: Replies, verbose: bool, replay_arguments: Sequence[str] = ()) -> None:
    """``replay_arguments`` make ``conclave replay`` take the same run."""
    from conclave.command.terminal import terminal_width

    for reply in replies.replies:
        print("\n" + "\n".join(reply_rows(reply, terminal_width(), verbose, replay_arguments)))


def reply_rows(reply: Reply, width: int, verbose: bool = False, replay_arguments: Sequence[str] = ()) -> list[str]:
    from conclave.explaining.why.finding_rows import finding_rows, without_details, wrapped
    from conclave.semantics.traces.trace_text import printable

    answer = reply.answer
    run = "" if reply.property is None or reply.is_about_property else f", in the run for {reply.property}"
    rows = wrapped(f"--why {shlex.quote(answer.question)}{run}: {answer.text}", "", 4, width)
    for section in answer.sections:
        facts = section.facts if verbose else without_details(section.facts)
        if reply.is_about_property:
            rows += finding_rows(facts, width, verbose)
        elif facts:
            rows += wrapped(f"{section.heading}:", "  ", 4, width)
            rows += (_FACT_INDENT + row for row in finding_rows(facts, width - len(_FACT_INDENT)))
    if answer.further:
        first, *others = answer.further
        command = command_line("replay", *replay_arguments, "--why", first)
        rows.append(printable(f"  To go on: {command}"))  # A command is never wrapped, so that it can be pasted.
        if others:
            options = ", ".join(f"--why={shlex.quote(question)}" for question in others)
            rows += (row.replace("--why=", "--why ") for row in wrapped(f"or {options}", _FACT_INDENT, 7, width))
    return rows


def replies_as_dict(replies: Replies) -> dict[str, Any]:
    """Return the key ``answers`` of ``--json``, if anything was asked."""
    from conclave.command.as_json import answer_as_dict

    if not replies.replies:
        return {}
    return {"answers": [answer_as_dict(reply.answer, reply.property) for reply in replies.replies]}
