"""The words that every report uses for nodes, messages, steps and values of a model."""

from __future__ import annotations

from collections.abc import Iterable
from enum import Enum
from pathlib import Path

from conclave.base.errors import Position
from conclave.language.data_types import ClassType, UnionType
from conclave.language.model import Action, InitialKind, Model, State
from conclave.language.party import PartyType
from conclave.language.rules import RuleKind
from conclave.language.types import EnumType, MapType, OptionalType, Plain, RecordType, Type
from conclave.runs.interpreter import Interpreter, Message
from conclave.runs.needed_values import needed_values
from conclave.runs.parties import is_one_of, party_types
from conclave.runs.trace import Trace, TraceStep


def printable(text: str) -> str:
    """The text with every control character spelled out, so that no name of a model can steer a terminal."""
    if text.isprintable():
        return text
    return "".join(c if c.isprintable() or c in _SPACES else c.encode("unicode_escape").decode() for c in text)


_SPACES = "\n\u00a0\u202f"
"""Those that Python does not call printable, and that people paste: the last two do not break."""


def doc_words(doc: str) -> str:
    """The first paragraph of a docstring in one line, without the quotes that mark names in it."""
    return printable(" ".join(doc.split("\n\n")[0].split()).replace("``", ""))


def place_words(place: Position) -> str:
    """``models/bully.py:31``; the file's name alone where it lies outside the working directory."""
    path = Path(place.file)
    try:
        return f"{path.resolve().relative_to(Path.cwd())}:{place.line}"
    except ValueError:
        return f"{path.name}:{place.line}"


def node_name(model: Model, node: Plain) -> str:
    """What a node or another party is called: ``node 2``, ``server 0``; one with a name of its own by that alone."""
    types = party_types(model)
    if isinstance(node, Enum) or any(isinstance(of, PartyType) and is_one_of(of, node) for _, of in types):
        return short_node_name(model, node)
    words = [word for word, of in types if is_one_of(of, node)]
    kind = "node" if "node" in words or not words else " / ".join(dict.fromkeys(words))
    return printable(f"{kind} {short_node_name(model, node)}")


def short_node_name(model: Model, node: Plain) -> str:
    """The node or other party in the fewest words: ``2``, or its own name, where nobody else has the same."""
    types = party_types(model)
    word, of = next(((word, of) for word, of in types if is_one_of(of, node)), ("", None))
    if of is None:
        return printable(str(node))
    namesakes = [
        other
        for _, other in types
        if isinstance(other, EnumType) and other != of and of.show(node) in other.of.__members__
    ]
    return printable(f"{word} {of.show(node)}" if namesakes else of.show(node))


def content_words(model: Model, message: Message) -> str:
    """What a message says: ``ELECTION, who=2`` for a record (parts that are none are left out)."""
    return printable(value_words(model.networks[message.network].carries, message.content))


def value_words(of: Type, value: Plain) -> str:
    """A value without brackets where it is a record: names of enum members stand for themselves.

    Parts of a record that are none, or can have one value only, are left out.
    """
    if not isinstance(of, RecordType) or isinstance(of, ClassType | UnionType):
        return of.show(value)
    parts = []
    for (name, part), held in zip(of.fields, value, strict=True):
        if (held is None and isinstance(part, OptionalType)) or part.size == 1:
            continue
        inner = part.of if isinstance(part, OptionalType) else part
        parts.append(part.show(held) if isinstance(inner, EnumType) else f"{name}={part.show(held)}")
    return ", ".join(parts) or "(nothing)"


def step_words(model: Model, step: TraceStep) -> str:
    """The step as a call; for a step on a message, the message is told in words: ``on_vote(i=0) takes 3 from 2``."""
    arguments = [one for one in step.step.arguments if one.is_told]
    if step.received is None:
        return printable(f"{step.step.rule}({', '.join(str(a) for a in arguments)})")
    source = short_node_name(model, step.received.source)
    target = short_node_name(model, step.received.target)
    content = content_words(model, step.received)
    if step.rule.action is not Action.METHOD:
        return printable(f"{step.step.rule}: {content} from {source} to {target}")
    shown = [str(arguments[0]), *(str(a) for a in arguments[3:])]
    return printable(f"{step.step.rule}({', '.join(shown)})") + f" takes {content} from {source}"


def budget_names(model: Model) -> frozenset[str]:
    """The variables that only count how many faults are left: what a reader of a run need not be told."""
    faults = (
        "crashes",
        "restarts",
        "wrong_suspicions",
        "partitions",
        "broken_links",
        "cut_links",
        "hangs",
        "pauses",
        "drift",
        "party_crashes",
        "party_restarts",
    )
    shared = {f"{fault}_left" for fault in faults}
    of_links = {f"{name}_{fault}_left" for name in model.networks for fault in ("losses", "duplicates")}
    return frozenset((shared | of_links) & model.variables.keys())


def kind_words(step: TraceStep) -> str:
    """Who takes the step, where it is not the algorithm."""
    return "fault" if step.rule.kind is RuleKind.FAULT else ""


def sent_words(model: Model, message: Message) -> str:
    """``sends 3 to 2``, and whether it vanishes, since the target is down or out of reach."""
    text = f"sends {content_words(model, message)} to {short_node_name(model, message.target)}"
    return f"{text} (lost: the receiver is down or unreachable)" if message.vanished else text


def variable_words(of: Type, value: Plain) -> str:
    """The value of a variable, briefly: a map whose elements are alike is told once."""
    if isinstance(of, MapType) and len(value) > 1:
        parts = [variable_words(of.of, part) for part in value]
        if len(set(parts)) == 1:
            return f"all {parts[0]}" if not parts[0].startswith("all ") else parts[0]
        parts = [f"({part})" if ": " in part else part for part in parts]
        return ", ".join(f"{of.domain.show(key)}: {part}" for key, part in zip(of.keys, parts, strict=True))
    if isinstance(of, MapType) and value:
        return variable_words(of.of, value[0])
    return of.show(value)


def environment_names(model: Model) -> set[str]:
    """The variables that a model has from the language, such as ``paused``: at first nothing is wrong with them."""
    return {
        name
        for base in type(model).__mro__
        if base.__module__.startswith("conclave.language.")
        for name in vars(base)
        if name in model.variables
    }


def initial_lines(trace: Trace) -> list[tuple[str, str]]:
    """Name and value of what is worth knowing of the initial state.

    Left out is a variable that starts at the first value of its type in every initial state, if it never changes in the
    run and no step depends on it; and what only counts faults. Of a run without steps, all else is told.
    """
    model = trace.model
    passed = budget_names(model) | model.networks.keys()
    changing = {change.variable for step in trace for change in step.changes}
    if not trace.steps:
        changing = set(model.variables)
    quiet = model.variables.keys() - passed - changing - environment_names(model)
    changing |= needed_values(trace, quiet)
    lines = []
    for (name, of), value in zip(model.variables.items(), trace.initial, strict=True):
        starts = model.initial_values[name]
        is_plain = starts.kind is InitialKind.LISTED and starts.listed == (of.first,)
        if name not in passed and (name in changing or not is_plain):
            lines.append((printable(name), printable(variable_words(of, value))))
    return lines


def links_in_use(model: Model, state: State) -> list[tuple[str, str, str]]:
    """Each link that holds messages: its network, ``0 → 1``, and the messages, the next one first."""
    found = []
    values = dict(zip(model.variables, state, strict=True))
    for name, links in model.networks.items():
        for source, row in zip(links.node, values[name], strict=True):
            for target, queue in zip(links.node, row, strict=True):
                if queue:
                    link = f"{links.node.show(source)} → {links.node.show(target)}"
                    content = "; ".join(value_words(links.carries, message) for message in queue)
                    found.append((printable(name), printable(link), printable(content)))
    return found


def listed(names: Iterable[object]) -> str:
    """``promised, phase and vote``."""
    words = [str(name) for name in names]
    return " and ".join(filter(None, [", ".join(words[:-1]), *words[-1:]]))


def aside_words(trace: Trace) -> str:
    """Which steps have no part in what the run shows; empty where all have."""
    is_one = len(trace.aside) == 1
    steps = f"step{'' if is_one else 's'} {listed(sorted(trace.aside))}"
    return f"{steps} {'has' if is_one else 'have'} no part in this"


def loop_words(trace: Trace) -> str:
    """How a lasso ends; empty for a run that is finite."""
    if trace.loop_start is None:
        return ""
    if trace.loop_start == len(trace):
        if not Interpreter(trace.model).possible(trace.states[-1]):
            return "the run ends here: no step is enabled"
        return "the run may end here: all enabled steps are optional"
    first, last = trace.loop_start + 1, len(trace)
    steps = f"step {first} repeats" if first == last else f"steps {first} to {last} repeat"
    return f"end of the loop: {steps} forever"
