"""The text about a shipped model or mistake, for ``conclave help MODEL`` and for its page of the site's gallery.

It comes from the docstrings and parameters (``gallery_facts.py``), the other shipped models (``gallery_relatives.py``)
and the suites (``gallery_suites.py``, ``gallery_verdicts.py``). No check runs. A link ``NAME.md`` leads to the page of
another model.
"""

import re
import sys
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

from conclave.command.manual.gallery_facts import (
    LEAVES_OUT,
    assignments,
    describe,
    failing_parameters,
    left_out_by,
    meaning_of,
    own_parameters,
    paragraphs_of,
    remark_on_time,
    summary_of,
)
from conclave.command.manual.gallery_relatives import (
    PLAIN,
    base_of,
    family_of,
    file_of,
    main_model_of,
    mistakes,
    mistakes_of,
    shipped,
    short_form_of,
    variants_of,
)
from conclave.command.manual.gallery_suites import configurations_of, recommended_question_of
from conclave.command.manual.gallery_verdicts import cell, recorded_verdicts
from conclave.semantics.results.verdict import BOUNDED_SIGN, VACUOUS_SIGN, Outcome

SOURCE = "Source"
"""The heading of the last section."""


def model_text(name: str) -> str | None:
    """Return the Markdown about a shipped model or mistake, or None if there is none of that name."""
    return join_sections(model_sections(name)) if name in shipped() else None


def model_sections(name: str) -> dict[str, str]:
    """Return the text under each heading. The first heading is the name."""
    model = shipped()[name]
    entry = describe(name, model)
    if name in mistakes():
        sections = {name: _introduction(name, entry), "Origin": _prose(name, paragraphs_of(model)[1:])}
    else:
        sections = {name: _introduction(name, entry), "What it does": _prose(name, _description(name))}

    left_out = left_out_by(model).removeprefix(LEAVES_OUT).strip()
    sections |= {
        "What it leaves out": _prose(name, [_capitalized(left_out)]),
        "Parameters": "\n\n".join(_parameters(name, entry)),
        "Recorded verdicts": "\n\n".join(_verdicts(name, entry)),
        "Related models": "\n".join(_relatives(name)),
        SOURCE: _source(name),
    }
    return {heading: text for heading, text in sections.items() if text}


def join_sections(sections: dict[str, str]) -> str:
    (title, introduction), *others = sections.items()
    return "\n\n".join([f"# {title}", introduction, *(f"## {heading}\n\n{text}" for heading, text in others)])


def link(name: str) -> str:
    return f"[`{name}`]({name}.md)"


def summary_text(name: str) -> str:
    return _prose(name, [summary_of(shipped()[name])])


def _introduction(name: str, entry: dict[str, Any]) -> str:
    model: Any = shipped()[name]
    lines = [summary_text(name)]
    if name in mistakes():
        where = assignments(failing_parameters(model))
        lines.append(f"This mistake in {link(base_of(name))} violates *{model.shows}* where `{where}`.")
    elif entry["survives"]:
        lines.append(f"It is meant to survive `{assignments(entry['survives'])}`.")
    elif entry["survives"] is not None:
        lines.append("It is not meant to survive any fault.")
    return "\n".join([*lines, "", "```sh", recommended_question_of(name).command, "```"])


def _description(name: str) -> list[str]:
    """Return the docstrings of a model, without its summary. Of the five algorithms, the short form has the idea."""
    model = shipped()[name]
    paragraphs = paragraphs_of(model)[1:]
    if main_model_of(file_of(name)) == name:
        paragraphs = [*paragraphs_of(sys.modules[model.__module__]), *paragraphs]
    if short_form := short_form_of(name):
        idea = paragraphs_of(sys.modules[shipped()[short_form].__module__])
        paragraphs = [*idea[:2], *paragraphs[1:]]
    return paragraphs


def _prose(name: str, paragraphs: Iterable[str]) -> str:
    """Return paragraphs of docstrings as Markdown, in which the file of another model is a link to its page."""

    def code(match: re.Match[str]) -> str:
        other = main_model_of(Path("models", match[1].removeprefix("../"))) or match[1]
        is_other_model = other in shipped() and other != name and other not in shipped()[name].declared_parameters
        return link(other) if is_other_model else f"`{match[1]}`"

    text = "\n\n".join(paragraph for paragraph in paragraphs if not paragraph.startswith(LEAVES_OUT))
    return re.sub(r"``([^`]+)``", code, text)


def _capitalized(text: str) -> str:
    return text[:1].upper() + text[1:]


def _parameters(name: str, entry: dict[str, Any]) -> Iterator[str]:
    model = shipped()[name]
    own = own_parameters(model)
    where = failing_parameters(model)
    if rows := [_parameter_row(parameter, where) for parameter in entry["parameters"] if parameter["name"] in own]:
        yield "\n".join(["| parameter and default | meaning |", "| --- | --- |", *rows])
    if remark := remark_on_time(model):
        yield f"{_capitalized(remark)}."
    yield f"`conclave list {name}` also describes the parameters that models share, such as `n` and the faults."


def _parameter_row(parameter: dict[str, str], where: dict[str, str]) -> str:
    default = where.get(parameter["name"], parameter["default"])
    return f"| `{parameter['name']}={default}` | {cell(meaning_of(parameter))} |"


def _verdicts(name: str, entry: dict[str, Any]) -> Iterator[str]:
    configurations = configurations_of(name)
    if not configurations:
        if name not in mistakes():
            yield f"This form has no suite of its own; {link(family_of(name))} has one."
        return

    suites = " ".join(dict.fromkeys(one.suite.stem for one in configurations))
    yield (
        f"`conclave check {suites}{' --large' * any(one.large for one in configurations)}` repeats these results.\n"
        f"{Outcome.VIOLATED.sign} is violated, {VACUOUS_SIGN} holds vacuously, and {Outcome.UNKNOWN.sign} is unknown.\n"
        f"A suite does not record every limit of a search, so a property that holds has no mark here.\n"
        f"`conclave run {name}` with the arguments of a row shows whether it is proved ({Outcome.HOLDS.sign}), "
        f"or holds only within limits ({BOUNDED_SIGN})."
    )
    yield recorded_verdicts(configurations)
    if entry["not claimed"]:
        yield f"It does not claim: {', '.join(entry['not claimed'])}."


def _relatives(name: str) -> Iterator[str]:
    if name in mistakes():
        base = base_of(name)
        groups = {"The correct model": [base], "Its other mistakes": [one for one in mistakes_of(base) if one != name]}
    else:
        variants = variants_of(name)
        groups = {
            "Short form": [one for one in variants if one.startswith(PLAIN)],
            "Variants": [one for one in variants if not one.startswith(PLAIN)],
            "Mistakes": mistakes_of(name),
        }
    return (f"- {label}: {', '.join(map(link, names))}" for label, names in groups.items() if names)


def _source(name: str) -> str:
    own = f"`{shipped()[name].__name__}` in `{file_of(name)}`"
    short_form = short_form_of(name)
    return f"Read the short form in `{file_of(short_form)}` first; {own} derives from it." if short_form else f"{own}."
