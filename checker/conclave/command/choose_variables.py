"""The options ``--show`` and ``--hide``, which choose the variables that traces show."""

import argparse
from collections.abc import Collection, Iterable
from dataclasses import replace
from typing import TypeVar

from conclave.base.errors import UsageError
from conclave.language.diagnostics.mistakes import did_you_mean
from conclave.language.model import Model
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.results.verdict import Bound, Run, Verdict
from conclave.semantics.traces.shown_variables import hidden_names
from conclave.semantics.traces.variable_choice import VariableChoice, names_in_path

Traced = TypeVar("Traced", Verdict, Bound)


def add_variable_options(command: argparse.ArgumentParser) -> None:
    for flag, text in (("--show", "list the steps with only these variables"), ("--hide", "leave out these variables")):
        command.add_argument(flag, action="append", default=[], metavar="NAMES", help=f"{text}, such as term,vote")


def parse_choice(args: argparse.Namespace, model: Model) -> VariableChoice:
    """Raise ``UsageError`` for a name that a model of rules lacks. For actors, see ``check_attributes``."""
    choice = VariableChoice(_names("--show", args.show), _names("--hide", args.hide))
    if both := choice.shown & choice.hidden:
        raise UsageError(f"both --show and --hide name {min(both)}: take it out of one")
    if not Traits.of(model).holds_objects:
        if networks := (choice.shown | choice.hidden) & model.networks.keys():
            raise UsageError(f"{min(networks)} is a network, whose messages are always shown: name variables only")
        hidden = {*model.networks, *hidden_names(model)}
        _check_names(choice, [name for name in model.variables if name not in hidden], type(model).__name__)
    return choice


def check_attributes(choice: VariableChoice, result: Run) -> None:
    """Raise ``UsageError`` for a name that no trace has. Actors and programs do not declare their variables."""
    traces = [verdict.trace for verdict in result.verdicts if verdict.trace is not None]
    if choice and traces and Traits.of(result.model).holds_objects:
        from conclave.semantics.traces.state_wording import StateWording

        paths = {path for trace in traces for path in StateWording.of(trace.model).variables_in(trace)}
        _check_names(choice, sorted({name for path in paths for name in names_in_path(path)}), "the run")


def _names(flag: str, arguments: Iterable[str]) -> frozenset[str]:
    names = frozenset(name.strip().removeprefix("self.") for argument in arguments for name in argument.split(","))
    if "" in names:
        raise UsageError(f"{flag} has an empty name: write {flag} term, or {flag} term,vote")
    return names


def _check_names(choice: VariableChoice, known: Collection[str], owner: str) -> None:
    for flag, names in (("--show", choice.shown), ("--hide", choice.hidden)):
        for name in sorted(names.difference(known)):
            listed = ", ".join(one for one in known if one.isidentifier()) or "none"
            hint = did_you_mean(name, known)
            raise UsageError(f"{flag}: {owner} has no variable {name}{hint} (its variables: {listed})")


def with_choice(result: Run, choice: VariableChoice) -> Run:
    """Return the result with the choice in the traces of its verdicts and costs."""
    if not choice:
        return result

    def chosen(owner: Traced) -> Traced:
        return owner if owner.trace is None else replace(owner, trace=replace(owner.trace, choice=choice))

    costs = (replace(cost, fewest=chosen(cost.fewest), most=chosen(cost.most)) for cost in result.costs)
    return replace(result, verdicts=tuple(map(chosen, result.verdicts)), costs=tuple(costs))
