"""The types of a model of actors: numbers that reports show as the states, messages and timers they stand for."""

from conclave.language.tables import NumberedType
from conclave.systems.actors.formatting import format_message
from conclave.systems.actors.numbering import LookupKind
from conclave.systems.actors.tables import Tables

_UNSET = "unset"
_MAX_SHOWN_ATTRIBUTES = 10


def numbered_types(tables: Tables) -> dict[str, NumberedType]:
    numbering = tables.numbering
    shape = tables.shape
    behavior = tables.behavior
    config = behavior.config
    states = numbering.states

    def parts(number: int) -> dict[str, str]:
        return behavior.parts(states[number])

    def defaults(number: int) -> dict[str, str]:
        """Return the initial attributes of an actor that has many; only deviations from them are shown."""
        me = states[number].me
        first = next((local for local in states if local.me == me and local.is_running), None)
        if first is None or len(behavior.parts(first)) <= _MAX_SHOWN_ATTRIBUTES:
            return {}
        return behavior.parts(first)

    def state(number: int) -> str:
        # A type has room for more numbers than are in use.
        if number >= len(states):
            return "?"
        shown = [f"{name}={value}" for name, value in parts(number).items() if defaults(number).get(name) != value]
        if not states[number].is_running:
            return f"<{' '.join(['not running', *shown])}>"
        if defaults(number):
            shown.append("...")
        return f"<{' '.join(shown)}>"

    def changes(old: int, new: int) -> list[tuple[str, str, str]]:
        before = parts(old)
        after = parts(new)
        omitted = defaults(old) if states[old].is_running != states[new].is_running else {}
        triples = [(name, before.get(name, _UNSET), after.get(name, _UNSET)) for name in before | after]
        return [(name, x, y) for name, x, y in triples if x != y and {x, y} != {_UNSET, omitted.get(name)}]

    def message(number: int) -> str:
        if number >= len(numbering.messages):
            return "?"
        return behavior.format_message(numbering.messages[number].value)

    def timer(number: int) -> str:
        if number >= len(numbering.timers):
            return "none"
        return format_message(numbering.timers[number])

    def hidden(count: int) -> NumberedType:
        return NumberedType(0, max(count - 1, 0), str, is_shown=False)

    return {
        **{kind.name: hidden(shape.max_outcomes[kind]) for kind in LookupKind},
        **{f"{kind.name} draws": hidden(shape.draws[kind]) for kind in LookupKind},
        "members": NumberedType(0, config.size - 1, lambda i: str(i) if i < config.n else config.names[i]),
        "states": NumberedType(0, shape.states - 1, state, changes, lambda k: (parts(k), states[k].is_running)),
        "messages": NumberedType(0, shape.messages - 1, message),
        "timers": NumberedType(0, shape.timers - 1, timer),
    }
