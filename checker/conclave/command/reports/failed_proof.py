"""Formats a failed proof, for the terminal and for a page."""

import textwrap
from collections.abc import Iterator

from conclave.base.numerals import plural
from conclave.command.reports.markup import Markup, element, join
from conclave.command.reports.page import paragraph
from conclave.semantics.results.failed_proof import FailedProof, InductionStep, Rows
from conclave.semantics.traces.trace_text import format_position, printable

INDENT = "    "


def failed_proof_text(proof: FailedProof, width: int) -> str:
    """Wrap the sentences at ``width`` columns. States and code keep their lines."""
    example = proof.example
    blocks = [
        [textwrap.fill(text, width, initial_indent="  ", subsequent_indent=INDENT) for text in _failures(proof)],
        [textwrap.fill(_introduction(example), width)],
        ["before", *_aligned(example.before)],
        [f"step {example.step}", *_aligned(_code(example)), *(INDENT + effect for effect in example.effects)],
    ]
    if example.after:
        blocks.append([_after_title(example), *_aligned(example.after)])
    facts = [INDENT + fact for fact in example.feature]
    blocks.append([textwrap.fill(_finding(example), width), *facts, textwrap.fill(_advice(example), width)])
    return "\n\n".join("\n".join(block) for block in blocks)


def failed_proof_markup(proof: FailedProof) -> Markup:
    example = proof.example
    code = [element("span", line, class_="code-line ran") for line in _aligned(_code(example))]
    parts = [
        element("ul", *(element("li", text) for text in _failures(proof))),
        paragraph(_introduction(example)),
        element("h3", "before"),
        _table(example.before, example.before),
        element("h3", "step ", element("code", example.step)),
        element("div", element("pre", *code), class_="source"),
        _code_list(example.effects),
    ]
    if example.after:
        parts += [element("h3", _after_title(example)), _table(example.after, example.before)]
    parts += [paragraph(_finding(example), "reason"), _code_list(example.feature), paragraph(_advice(example))]
    return join(parts)


def _failures(proof: FailedProof) -> Iterator[str]:
    for claim, steps in proof.failures:
        yield printable(f"{', '.join(steps)} may violate {claim}")


def _introduction(example: InductionStep) -> str:
    return (
        f"A counterexample to induction, with n={example.nodes}. "
        "Its first state need not be reachable. "
        "It satisfies the property, your lemmas, and the guessed lemmas that the search had kept."
    )


def _after_title(example: InductionStep) -> str:
    return printable(f"after, which violates {example.claim}") if example.is_confirmed else "after"


def _finding(example: InductionStep) -> str:
    if not example.is_confirmed:
        return "The model's own Python shows no violation in this step."
    sample = f"a sample of {plural(example.samples, 'reachable state')} with n ≤ {example.sampled_nodes}"
    if not example.feature:
        return f"Conclave finds nothing impossible about the first state in {sample}."
    return f"In {sample}, {'these facts are never true together' if example.feature[1:] else 'this is never true'}:"


def _advice(example: InductionStep) -> str:
    if not example.is_confirmed:
        return (
            "The proof does not know the exact value of something in these lines: see conclave help what every-n lacks."
        )
    if example.feature:
        return "If no run gets there, say why in a @lemma."
    return f"Check n={example.nodes} with --engine explorer. If no run gets there, say why in a @lemma."


def _code(example: InductionStep) -> Rows:
    return tuple((format_position(position), text) for position, text in example.lines)


def _aligned(rows: Rows) -> list[str]:
    column = max((len(name) for name, _ in rows), default=0)
    return [printable(f"{INDENT}{name:<{column}}  {value}") for name, value in rows]


def _table(rows: Rows, earlier: Rows) -> Markup:
    """Highlight the rows that are not among the ``earlier`` ones."""
    lines = []
    for name, value in rows:
        cell = element("td", value, class_=None if (name, value) in earlier else "changed")
        lines.append(element("tr", element("th", name, scope="row"), cell))
    return element("div", element("table", *lines, class_="state"), class_="wide")


def _code_list(texts: tuple[str, ...]) -> Markup:
    return element("ul", *(element("li", element("code", text)) for text in texts))
