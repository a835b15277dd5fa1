"""The entries of the public names, made from their docstrings, as Markdown.

``name_text`` is one entry for ``conclave help``, and ``reference_text`` the page of all for the site.
An entry links to the section of a guide that defines its name.
"""

import argparse
import inspect
import re
from collections.abc import Mapping
from typing import Any, get_overloads

import conclave
from conclave import errors
from conclave.base.annotations import signature_of
from conclave.command.manual.definitions import Rank, definitions
from conclave.command.manual.docstrings import Docstring, members_of, parse_docstring, value_docstring
from conclave.command.manual.pages import Section, anchor
from conclave.command.manual.places import linked

TOPICS = {
    "Base classes": "Model Election Actor Program Executable Crashes FailureDetector Clocks UnreliableLinks "
    "Coordination override",
    "Servers for programs": "RedisServer PostgresServer ZooKeeperServer KubernetesServer Server HttpServer",
    "Parameters and variables": (
        "Param UNLIMITED Var Map Instant START Truncation Timer Party Among Anything Permutations"
    ),
    "Types": "Bool Range Optional Record Set Bag Fifo Counter",
    "Networks": "Network Order FIFO ANY",
    "Steps": "rule timeout restart_timer receive fault when within initial Uniform Weighted",
    "Properties": "invariant reachable step_property temporal refines all_but with_probability_1 left_out LeftOut",
    "Rolling upgrades": "as_node version_of",
    "Formulas of runs (LTL)": "always eventually always_eventually eventually_always leads_to until weak_until release "
    "next_ implies step atom Formula",
    "Branching-time formulas (CTL)": "recoverable AG AF AX AU EG EF EX EU",
    "Hints for proofs": "lemma measure ever counted",
    "Checks from Python": "check check_faults check_upgrade find_settings measure_failover assert_holds conformance "
    "explore replay",
}
"""The names in ``conclave``."""

_ERRORS = {
    "Errors": "UsageError ModelMistake ModelFault ConclaveError InternalError ConclaveWarning Disabled Beyond Position"
}
_TOPIC_OF = {name: topic for topic, names in (TOPICS | _ERRORS).items() for name in names.split()}

_GUIDES = {
    "faults#the-parameters-of-faults": "Crashes FailureDetector Clocks UnreliableLinks",
    "language#messages": "Order",
    "language#properties": "left_out LeftOut",
    "language#rules-and-guards": "Disabled",
    "language-reference#temporal-formulas": "weak_until release next_ implies Formula "
    + TOPICS["Branching-time formulas (CTL)"],
    "bounds#bounds": "Beyond",
    "models#elections-to-play-with": "explore",
    "suite-reference#results-in-python": "UsageError ModelMistake ConclaveError InternalError Position",
    "unknown#a-model-error": "ModelFault",
    "verdict-reference#warnings": "ConclaveWarning",
}
"""The sections for the names that no guide has in bold."""

EXAMPLE_MODEL = """\
from conclave import *
from conclave.errors import *

Node = Election.Node


class Seat(Election):
    claims = ("uniqueness",)
    leads = Map(Node, bool)

    @rule(i=Node)
    def take(self, i):
        when(self.is_vacant())
        self.leads[i] = True

    def is_leader(self, i):
        return self.leads[i]

    def has_leader(self):
        return any(self.leads.values())

    def is_vacant(self):
        return not self.has_leader()
"""
"""What stands above each example."""

_DECORATORS = {"rule", "receive", "fault", "initial", "invariant", "reachable", "step_property", "temporal", "refines"}
_DECORATORS |= {"timeout", "lemma", "measure", "override"}
_DECORATED = ("function", "member", "more")
"""The parameters that only catch what a decorator is put on."""

_INTERNAL = {"resolve", "links", "probabilities", "parts", "rebuild", "walk"}
_INTERNAL |= {"check_environment", "spend_drift", "end_session", "text", "at"}
"""Methods of public classes that only Conclave calls."""


def public_value(name: str) -> Any:
    return getattr(errors if name in errors.__all__ else conclave, name)


def docstring_of(name: str) -> Docstring:
    value = public_value(name)
    doc = inspect.getdoc(value) or ""
    if not (inspect.isclass(value) or inspect.isfunction(value)):
        module = conclave.Param.__module__ if type(value) is int else type(value).__module__
        doc = value_docstring(module, name) or doc
    return parse_docstring(doc)


def arguments_of(name: str) -> list[inspect.Parameter] | None:
    """Return the parameters that users pass, or None if the name is not called."""
    value = public_value(name)
    if inspect.isclass(value):
        is_base = issubclass(value, conclave.Model | conclave.Actor | conclave.Formula | conclave.Order)
        if is_base or not inspect.isfunction(value.__init__):
            return None
    elif not inspect.isfunction(value):
        return None

    if "bare" in signature_of(value).parameters:  # it stands for the first of two overloads
        value = get_overloads(value)[-1]
    parameters = [one for one in signature_of(value).parameters.values() if one.name not in _DECORATED]
    if name in _DECORATORS and not parameters:
        return None
    return [one.replace(annotation=one.empty) for one in parameters]


def usage_of(name: str) -> str:
    """Return the name with its parameters. ``...`` is a default without a public name."""
    arguments = arguments_of(name)
    text = "" if arguments is None else str(inspect.Signature(arguments)).replace("'", '"')
    text = re.sub(r"<object .*?>", "...", re.sub(r"<Order\.(\w+).*?>", r"\1", text))
    return f"@{name}{text}" if name in _DECORATORS else name + text


def guide_of(name: str) -> Section:
    """Return the section that teaches a name."""
    for link, names in _GUIDES.items():
        if name in names.split():
            return linked(link)[0]
    return next(one.section for one in definitions() if one.word == name and one.is_name and one.rank is Rank.BOLD)


def name_text(name: str) -> str | None:
    """Return the entry of a public name for ``conclave help``, or None if there is no such name."""
    if name not in _TOPIC_OF:
        return None
    guide = guide_of(name)
    paragraphs = _entry(name, has_links=False)
    return "\n\n".join([*paragraphs, f'Guide: "{guide.heading}", `conclave help {guide.topic}`'])


def example_model_text() -> str:
    return f"The example of each name continues this file:\n\n{_code(EXAMPLE_MODEL)}"


def reference_text(commands: Mapping[str, argparse.ArgumentParser] | None = None) -> str:
    """Return a page with the entries of all names, and the options of ``commands``."""
    paragraphs = [
        "# Names and commands in full",
        "You import the names from `conclave`, and the [errors](#errors) from `conclave.errors`.\n"
        "`conclave help NAME` shows an entry in the terminal, and [the index](reference.md) has a line for each.",
        "## The model of the examples",
        example_model_text(),
    ]
    for topic, names in (TOPICS | _ERRORS).items():
        paragraphs.append(f"## {topic}")
        for name in names.split():
            guide = guide_of(name)
            link = f"{guide.page}.md" if guide.is_page else f"{guide.page}.md#{anchor(guide.heading)}"
            paragraphs += [f"### `{name}`", *_entry(name, has_links=True), f"Guide: [{guide.heading}]({link})"]

    if commands:
        paragraphs.append("## Commands")
        for name, command in commands.items():
            paragraphs += [f"### `conclave {name}`", *_command_entry(command)]
    return "\n\n".join(paragraphs) + "\n"


def _entry(name: str, has_links: bool) -> list[str]:
    """Return the paragraphs about a name. With links, they are for the page of all names, under a heading."""
    doc = docstring_of(name)
    value = public_value(name)
    usage = usage_of(name)
    paragraphs = [] if has_links and usage == name else [_code(usage)]
    paragraphs += doc.paragraphs
    if inspect.isclass(value):
        paragraphs += _member_paragraphs(value, doc.explained)
        bases = [base.__name__ for base in _public_bases(value)]
        links = [f"[`{base}`](#{anchor(base)})" if has_links else f"`{base}`" for base in bases]
        if links:
            paragraphs.append(f"Derives from {', '.join(links)}.")

    seat = "[`Seat`](#the-model-of-the-examples)" if has_links else "`Seat` (`conclave help Seat`)"
    title = "Example:"
    if doc.is_in_model:
        title = f"Example, in a subclass of {seat}:"
    elif "Seat" in doc.example:
        title = f"Example, with {seat}:"
    return [*paragraphs, title, _code(doc.example)]


def _member_paragraphs(cls: type, explained: list[str]) -> list[str]:
    """Describe what a class adds to its public bases. The steps of the environment are nothing to call."""
    bases = _public_bases(cls)
    is_model = issubclass(cls, conclave.Model)
    own = [base for base in cls.__mro__ if not any(issubclass(public, base) for public in bases)]
    own = own if is_model and bases else [cls]
    parameters = getattr(cls, "declared_parameters", {}) if is_model else {}
    hidden = {*explained, *getattr(cls, "rule_names", ())}

    described = []
    methods = []
    for member in (member for owner in own for member in members_of(owner) if member.name not in hidden):
        if member.name in parameters:
            parameter = parameters[member.name]
            described.append(f"- `{member.name}={parameter.show(parameter.default)}`: {parameter.doc}")
        elif member.name in _INTERNAL:
            continue
        elif member.doc:
            described.append(f"- `{member.usage}`: {' '.join(parse_docstring(member.doc).paragraphs)}")
        elif member.is_method and not hasattr(cls, member.name):  # of the variable, as declared for type checkers
            methods.append(f"`{member.name}`")

    paragraphs = ["Members:", "\n".join(described)] if described else []
    if methods:
        paragraphs.append(f"Methods: {', '.join(methods)}.")
    return paragraphs


def _public_bases(cls: type) -> list[type]:
    return [base for base in cls.__mro__[1:] if base.__name__ in _TOPIC_OF and public_value(base.__name__) is base]


def _command_entry(command: argparse.ArgumentParser) -> list[str]:
    """Return the description and a list of the options, in the groups of its full help."""
    formatter = command._get_formatter()
    paragraphs = [_escaped(command.description or "")]
    for group in command._action_groups:
        actions = [one for one in group._group_actions if one.help != argparse.SUPPRESS and one.dest != "help"]
        items = [_option_item(one, formatter) for one in actions]
        if items:
            paragraphs += [f"{_escaped(group.title or '').capitalize()}:", "\n".join(items)]
    if command.epilog:
        paragraphs.append(_code(command.epilog, "text"))
    return paragraphs


def _option_item(option: argparse.Action, formatter: argparse.HelpFormatter) -> str:
    usage = f"- `{formatter._format_action_invocation(option)}`"
    return f"{usage}: {_escaped(formatter._expand_help(option))}" if option.help else usage


def _escaped(text: str) -> str:
    """Return plain text as Markdown, with options as code, whose two dashes would else become one."""
    parts = re.split(r"((?<![\w-])--[a-z][\w-]*)", " ".join(text.split()))
    return "".join(f"`{part}`" if k % 2 else re.sub(r"([\\`*_<\[])", r"\\\1", part) for k, part in enumerate(parts))


def _code(text: str, language: str = "python") -> str:
    return f"```{language}\n{text.strip()}\n```"
