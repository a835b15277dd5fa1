"""The options ``--show`` and ``--hide``, which choose the variables and expressions that traces show."""

import argparse
import ast
import re
from collections.abc import Collection, Iterable, Iterator
from dataclasses import replace
from typing import TYPE_CHECKING

from conclave.base.errors import UsageError
from conclave.language.diagnostics.mistakes import did_you_mean
from conclave.language.model import Model
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.results.verdict import Run, Verdict
from conclave.semantics.traces.shown_variables import hidden_names
from conclave.semantics.traces.variable_choice import USUAL, VariableChoice, names_in_path

if TYPE_CHECKING:
    from conclave.semantics.results.costs import Bound
    from conclave.semantics.traces.variable_choice import UserExpression


_TOKEN = r"""'(?:\\.|[^'])*'|"(?:\\.|[^"])*"|."""
"""A string literal, or any other character."""
_MAX_QUOTED = 80


def add_variable_options(command: argparse.ArgumentParser) -> None:
    helps = {
        "--show": "list the steps with only these variables or expressions, such as 'term,x + y'; * is the usual ones",
        "--hide": "leave out these variables, such as term,vote",
    }
    for flag, text in helps.items():
        command.add_argument(flag, action="append", default=[], metavar="NAMES", help=text)


def parse_choice(args: argparse.Namespace, model: Model) -> VariableChoice:
    """Raise ``UsageError`` for a wrong name or expression. For names in actors, see ``check_attributes``."""
    items = _items("--show", args.show)
    choice = VariableChoice(frozenset(items), frozenset(_items("--hide", args.hide)))
    if both := choice.shown & choice.hidden:
        raise UsageError(f"both --show and --hide name {min(both)}: take it out of one")
    if Traits.of(model).holds_objects:
        return replace(choice, expressions=tuple(_expression(item, model, ()) for item in items if _is_computed(item)))

    if networks := (choice.shown | choice.hidden) & model.networks.keys():
        raise UsageError(f"{min(networks)} is a network, whose messages are always shown: name variables only")
    hidden = {*model.networks, *hidden_names(model)}
    variables = [name for name in model.variables if name not in hidden]
    _check_names("--hide", choice.hidden, variables, type(model).__name__)
    texts = (item for item in items if item not in (*variables, USUAL))
    return replace(choice, expressions=tuple(_expression(text, model, variables) for text in texts))


def _is_computed(item: str) -> bool:
    """Return whether an item is an expression other than the path of an attribute, such as ``lease.owner``."""
    try:
        return not all(map(str.isidentifier, item.split("."))) and bool(ast.parse(item, mode="eval"))
    except SyntaxError, ValueError, RecursionError, MemoryError:
        return False


def _expression(text: str, model: Model, variables: Collection[str]) -> UserExpression:
    from conclave.explaining.expressions.expression_names import UnknownName
    from conclave.explaining.expressions.user_expressions import parse_expression
    from conclave.semantics.traces.trace_text import one_line

    try:
        return parse_expression(text, model)
    except UsageError as error:
        if isinstance(error, UnknownName) and text.isidentifier():
            raise _unknown_name("--show", text, error.hint, variables, type(model).__name__) from None
        quoted = text if len(text) <= _MAX_QUOTED else f"{text[:_MAX_QUOTED]}…"
        raise UsageError(one_line(f"--show {quoted}: {error}")) from None


def check_attributes(choice: VariableChoice, result: Run) -> None:
    """Raise ``UsageError`` for a name that no trace has. Actors and programs do not declare their variables."""
    traces = [verdict.trace for verdict in result.verdicts if verdict.trace is not None]
    if choice and traces and Traits.of(result.model).holds_objects:
        from conclave.semantics.traces.state_wording import StateWording

        paths = {path for trace in traces for path in StateWording.of(trace.model).variables_in(trace)}
        known = sorted({name for path in paths for name in names_in_path(path)})
        _check_names("--show", choice.shown - {USUAL}, known, "the run")
        _check_names("--hide", choice.hidden, known, "the run")


def _items(flag: str, arguments: Iterable[str]) -> list[str]:
    """Return the names and expressions in order. A name loses its ``self.``."""
    parts = (part.strip() for argument in arguments for part in _split_at_commas(argument))
    items = list(dict.fromkeys(re.sub(r"^self\.(?=[\w.]*$)", "", part) for part in parts))
    if "" in items:
        raise UsageError(f"{flag} has an empty name: write {flag} term, or {flag} term,vote")
    return items


def _split_at_commas(text: str) -> Iterator[str]:
    """Split at the commas outside brackets and strings."""
    start = depth = 0
    for token in re.finditer(_TOKEN, text, re.DOTALL):
        depth += (token[0] in "([{") - (token[0] in ")]}")
        if token[0] == "," and depth == 0:
            yield text[start : token.start()]
            start = token.end()
    yield text[start:]


def _check_names(flag: str, names: frozenset[str], known: Collection[str], owner: str) -> None:
    for name in sorted(names.difference(known)):
        raise _unknown_name(flag, name, did_you_mean(name, known), known, owner)


def _unknown_name(flag: str, name: str, hint: str, known: Collection[str], owner: str) -> UsageError:
    listed = ", ".join(one for one in known if one.isidentifier()) or "none"
    return UsageError(f"{flag}: {owner} has no variable {name}{hint} (its variables: {listed})")


def with_choice(result: Run, choice: VariableChoice) -> Run:
    """Return the result with the choice in the traces of its verdicts and costs."""
    if not choice:
        return result

    def chosen[Traced: (Verdict, Bound)](owner: Traced) -> Traced:
        return owner if owner.trace is None else replace(owner, trace=replace(owner.trace, choice=choice))

    costs = (replace(cost, fewest=chosen(cost.fewest), most=chosen(cost.most)) for cost in result.costs)
    if textbook := result.textbook:
        result = replace(result, textbook=replace(textbook, fewest=chosen(textbook.fewest), most=chosen(textbook.most)))
    return replace(result, verdicts=tuple(one.with_each_run(chosen) for one in result.verdicts), costs=tuple(costs))
