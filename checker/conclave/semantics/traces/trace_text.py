"""Formats nodes, messages, steps and values, in the same way for all reports.

A value is shown by its declared type. Names and values come from the model, so they pass through ``printable``, which
escapes control characters. What cannot matter to the reader is left out, such as counters of faults.
"""

import inspect
import re
from collections.abc import Callable, Iterable
from enum import Enum
from functools import partial
from pathlib import Path

from conclave.base.errors import NAMESAKES, REVISION_FOLDERS, Position
from conclave.base.numerals import plural
from conclave.language.coordination import Coordination
from conclave.language.data.data_types import ClassType, UnionType
from conclave.language.data.types import EnumType, MapType, OptionalType, Plain, RecordType, Type
from conclave.language.diagnostics.source_positions import SHIPPED_DIRS
from conclave.language.election import identities_of
from conclave.language.model import Model, Rule, RuleAction, State
from conclave.language.params import named_links
from conclave.language.partitions import LINK_HEALS, Partitions, side_of
from conclave.language.party import PartyType
from conclave.language.steps import Step
from conclave.language.timeouts.budget import EARLY_TIMEOUTS_LEFT, budget_of
from conclave.language.timeouts.expansion import DUE
from conclave.language.timers import has_instants
from conclave.semantics.interpreter.interpreter import Message
from conclave.semantics.interpreter.parties import is_party_of, party_types
from conclave.semantics.traces.shown_variables import hidden_names, shown_content_type
from conclave.semantics.traces.trace import Trace, TraceStep


def printable(text: str) -> str:
    """Escape control characters, so that names in a model cannot inject terminal commands."""
    if text.isprintable():
        return text

    harmless = {k for match in re.finditer(_HARMLESS, text) for k in range(*match.span())}
    return "".join(
        c if c.isprintable() or k in harmless else c.encode("unicode_escape").decode() for k, c in enumerate(text)
    )


_HARMLESS = "|".join(
    [
        r"[\n\u00a0\u2000-\u200a\u202f\u205f\u3000]",  # the newline, and spaces of other widths
        r"(?<=[^\x00-\x7f])[\u200c\u200d]",  # joiners, which shape emoji and scripts such as Persian, but no ASCII
        r"\U0001f3f4[\U000e0030-\U000e007a]{3,7}\U000e007f",  # the flag of a region
        r"[\U0001f000-\U0001faff]",  # emoji, which may be younger than the Unicode tables of this Python
    ]
)
"""Matches what ordinary text contains although ``str.isprintable`` rejects it."""


def one_line(text: str) -> str:
    return printable(text).replace("\n", "\\n")


def truncate(text: str, max_chars: int) -> str:
    return text if len(text) <= max_chars else f"{text[: max(max_chars - 1, 1)]}…"


def doc_summary(doc: str) -> str:
    """Return the first paragraph of a docstring as one line, without backquotes."""
    return printable(" ".join(doc.split("\n\n")[0].split()).replace("``", ""))


def short_place(position: Position) -> str:
    """Return text such as ``vote.py:22``. A shipped file keeps its subfolder, since its base may have the same name."""
    path = Path(position.file)
    if _needs_path(position):
        return f"{position.short_file}:{position.line}"
    folder = next(filter(position.file.startswith, SHIPPED_DIRS), path.parent)
    return f"{path.relative_to(folder)}:{position.line}"


def _needs_path(position: Position) -> bool:
    return position.file in NAMESAKES or any(map(Path(position.file).is_relative_to, REVISION_FOLDERS))


def format_position(position: Position) -> str:
    """Format as ``models/bully.py:31``, or as ``short_place`` does outside the working directory."""
    if _needs_path(position):
        return short_place(position)
    try:
        return f"{Path(position.file).resolve().relative_to(Path.cwd())}:{position.line}"
    except ValueError:
        return short_place(position)


def identity_name(model: Model, node: Plain, state: State | None = None) -> str:
    """Return ``id 12`` for a node that has an identity, and "" for any other party. ``state`` is any of the run.

    "node 2" and a bare number always mean the index, as in ``status[2]``, so the two cannot be confused.
    """
    identities = identities_of(model, state)
    return f"id {identities[node]}" if type(node) is int and 0 <= node < len(identities) else ""


def node_name(model: Model, node: Plain, state: State | None = None) -> str:
    """Return a party's display name: ``node 2``, ``id 12``, ``server 0``, or its own name if it has one."""
    if name := identity_name(model, node, state):
        return name
    types = party_types(model)
    if isinstance(node, Enum) or any(isinstance(typ, PartyType) and is_party_of(typ, node) for _, typ in types):
        return short_node_name(model, node)
    nouns = [noun for noun, typ in types if is_party_of(typ, node)]
    if "node" in nouns or not nouns:
        kind = "node"
    else:
        kind = " / ".join(dict.fromkeys(nouns))
    return printable(f"{kind} {short_node_name(model, node)}")


def short_node_name(model: Model, node: Plain, state: State | None = None) -> str:
    """Return a party's shortest unambiguous name: ``2``, ``id 12``, or its own name."""
    if name := identity_name(model, node, state):
        return name
    types = party_types(model)
    noun, typ = next(((noun, typ) for noun, typ in types if is_party_of(typ, node)), ("", None))
    if typ is None:
        return printable(str(node))
    namesakes = [
        enum
        for _, enum in types
        if isinstance(enum, EnumType) and enum != typ and typ.show(node) in enum.element_type.__members__
    ]
    if namesakes:
        return printable(f"{noun} {typ.show(node)}")
    return printable(typ.show(node))


def format_content(model: Model, message: Message) -> str:
    """Format a message's content, such as ``ELECTION, who=2`` for a record."""
    carries = shown_content_type(model, message.network)
    is_empty = message.content is None and carries.size == 2  # carries=None stands for Optional(Range(1))
    return "a message" if is_empty else printable(format_value(carries, message.content))


def format_value(typ: Type, value: Plain) -> str:
    """Format a value. A record has no brackets, no names for enum fields, and no fields that are None or constant."""
    if not isinstance(typ, RecordType) or isinstance(typ, ClassType | UnionType):
        return typ.show(value)

    parts = []
    for (name, part), field_value in zip(typ.fields, value, strict=True):
        if (field_value is None and isinstance(part, OptionalType)) or part.size == 1:
            continue
        inner = part.element_type if isinstance(part, OptionalType) else part
        shown = part.show(field_value)
        parts.append(shown if isinstance(inner, EnumType) else f"{name}={shown}")
    return ", ".join(parts) or "(nothing)"


def partition_sides(model: Model, rule: Rule, step: Step, state: State | None = None) -> str:
    """Return the sides into which a step splits the network, as ``0, 1 | 2``; "" for any other step."""
    from conclave.semantics.traces.state_wording import StateWording

    if step.rule != "partition" or not isinstance(model, Partitions) or rule.function is None:
        return ""
    # A model's own rule of this name has a bit mask only if it passes its argument on.
    has_mask = not {"side_of", "partition"}.isdisjoint(inspect.unwrap(rule.function).__code__.co_names)
    if not has_mask or [argument.name for argument in step.arguments] != ["apart"]:
        return ""

    sides: dict[int, list[str]] = {}
    for i in (*model.Node, *StateWording.of(model).networked_parties()):
        sides.setdefault(side_of(model, step.value("apart"), i), []).append(short_node_name(model, i, state))
    return " | ".join(map(", ".join, sides.values()))


def describe_failed_links(model: Model, step: TraceStep, name: Callable[[int], str] | None = None) -> str:
    """Return text such as "links 0–2, 1→2 fail" for the fault of named links; "" for any other step."""
    if step.rule.bound not in named_links(model):
        return ""
    from conclave.language.faults.named_links import cut_named_links, links_of_step

    links = links_of_step(model, step.rule, (argument.value for argument in step.step.arguments))
    name = name or partial(short_node_name, model, state=step.before)
    shown = [f"{name(i)}{'–' if (j, i) in links else '→'}{name(j)}" for i, j in links if i < j or (j, i) not in links]
    if not shown:
        return ""
    text = f"links {', '.join(shown)} fail" if shown[1:] else f"link {shown[0]} fails"
    return f"{text} permanently" if step.rule.function is cut_named_links else text


def step_name(model: Model, rule: Rule, step: Step) -> str:
    """Return a step with all its arguments, or a partition with its sides."""
    sides = partition_sides(model, rule, step)
    return f"partition {sides}" if sides else str(step)


def format_step(model: Model, step: TraceStep) -> str:
    """Format a step as a call, followed by the message that it receives: ``on_vote(i=0) takes 3 from 2``."""
    if sides := partition_sides(model, step.rule, step.step, step.before):
        return f"partition {sides}"
    if failure := describe_failed_links(model, step):
        return f"{step.step}: {failure}"

    arguments = [a for a in step.step.arguments if a.is_shown]
    if step.received is None:
        return printable(f"{step.step.rule}({', '.join(str(a) for a in arguments)})")
    source = short_node_name(model, step.received.source, step.before)
    target = short_node_name(model, step.received.target, step.before)
    content = format_content(model, step.received)
    if step.rule.action is not RuleAction.METHOD:
        return printable(f"{step.step.rule}: {content} from {source} to {target}")

    # The sender and the message, which follow the receiver among the arguments, are shown after the call.
    shown = [str(arguments[0]), *(str(a) for a in arguments[3:])]
    return printable(f"{step.step.rule}({', '.join(shown)})") + f" takes {content} from {source}"


def budget_names(model: Model) -> frozenset[str]:
    """Return the variables that reports omit: they count remaining faults, or the time between a program's steps."""
    from conclave.semantics.traces.state_wording import StateWording

    faults = ["crashes", "restarts", "wrong_suspicions", "hangs", "pauses", "drift", "party_crashes", "party_restarts"]
    faults += ["partitions", "broken_links", "cut_links", "party_cuts"]
    if isinstance(model, Coordination):
        faults.append("cuts")

    shared = {f"{fault}_left" for fault in faults}
    if budget_of(model) is not None:
        shared |= {EARLY_TIMEOUTS_LEFT, DUE}
    shared |= {*hidden_names(model), LINK_HEALS}
    per_link = {f"{name}_{fault}_left" for name in model.networks for fault in ("losses", "duplicates")}
    return frozenset((shared | per_link | StateWording.of(model).hidden_variables) & model.variables.keys())


def format_send(model: Model, message: Message, state: State | None = None) -> str:
    """Format as ``sends 3 to 2``, with a note if the target is down or unreachable."""
    text = f"sends {format_content(model, message)} to {short_node_name(model, message.target, state)}"
    if message.vanished:
        return f"{text} (lost: the receiver is down or unreachable)"
    return text


def format_variable(typ: Type, value: Plain) -> str:
    """Format a variable's value, abbreviating a map whose elements are all equal."""
    if isinstance(typ, MapType) and len(value) > 1:
        parts = [format_variable(typ.element_type, part) for part in value]
        if len(set(parts)) == 1:
            return parts[0] if parts[0].startswith("all ") else f"all {parts[0]}"
        parts = [f"({part})" if ": " in part else part for part in parts]
        return ", ".join(f"{typ.domain.show(key)}: {part}" for key, part in zip(typ.keys, parts, strict=True))
    if isinstance(typ, MapType) and value:
        return format_variable(typ.element_type, value[0])
    return typ.show(value)


def environment_names(model: Model) -> set[str]:
    """Return the variables that a model inherits from the environment, such as ``paused``."""
    return {
        name
        for base in type(model).__mro__
        if base.__module__.startswith("conclave.language.")
        for name in vars(base)
        if name in model.variables
    }


def join_with_and(names: Iterable[object]) -> str:
    """Format as ``promised, phase and vote``."""
    items = [str(name) for name in names]
    return " and ".join(filter(None, [", ".join(items[:-1]), *items[-1:]]))


def join_with_or(names: Iterable[str]) -> str:
    """Format as ``bmc, induction or pdr``."""
    items = list(names)
    return " or ".join(filter(None, [", ".join(items[:-1]), *items[-1:]]))


def format_length(trace: Trace) -> str:
    """Return a text such as ``7 steps`` or ``2 steps and a loop of 5``."""
    start = len(trace) if trace.loop_start is None else trace.loop_start
    loop = len(trace) - start
    prefix = plural(start, "step")
    if loop and start:
        return f"{prefix} and a loop of {loop}"
    if loop:
        return f"a loop of {loop}"
    return prefix


def describe_round(lifted: Model, before: State, after: State) -> str:
    """Say what grows between the first and the last state of a loop; "" if nothing does."""
    from conclave.semantics.interpreter.growth import growing_variables, shape_of

    if has_instants(lifted):  # these advance in every loop
        from conclave.language.instants import without_instants

        before = without_instants(lifted, before)
        after = without_instants(lifted, after)
    shapes = zip(lifted.variables, shape_of(lifted, before), shape_of(lifted, after), strict=True)
    if histories := [f"{name} grows" for name, old, new in shapes if old != new]:
        return join_with_and(histories)

    changes = dict(growing_variables(lifted, before, after))
    stored = {name: amount for name, amount in changes.items() if name not in lifted.networks}
    shown = stored or {f"a number in {name}": amount for name, amount in changes.items()}
    clauses = [f"{name} {'grows' if amount > 0 else 'falls'} by {abs(amount)}" for name, amount in shown.items()]
    return join_with_and(clauses) if clauses else ""
