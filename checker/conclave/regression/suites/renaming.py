"""Tells a renamed variable or rule from another one that has taken its place in the limits of a proof.

A suite records the model's names in groups: the rules, the fields with numbers, and the variables of each kind of type.
"""

import re
from collections.abc import Iterable, Mapping, Sequence

from conclave.language.classes.bytecode import is_user_class
from conclave.language.data import types
from conclave.language.model import Model
from conclave.semantics.interpreter.number_slots import number_slots
from conclave.semantics.results.scope_text import belongs_to_environment

NAME = re.compile(r"[^\W\d]\w*")

# Suites store these words, so they never change.
_RULE = "rule"
_FIELD = "field"
_NETWORK = "network"
_KINDS = {
    types.BoolType: "bool",
    types.IntType: "number",
    types.CounterType: "counter",
    types.EnumType: "enum",
    types.OptionalType: "optional",
    types.RecordType: "record",
    types.MapType: "map",
    types.SetType: "set",
    types.BagType: "bag",
    types.FifoType: "queue",
}


class Renaming:
    """Compares the names of a model with the ``recorded`` groups."""

    def __init__(self, recorded: Mapping[str, Sequence[str]], model: Model) -> None:
        self._recorded = recorded
        self._present = _groups(model)

    def is_recorded(self, name: str) -> bool:
        return any(name in names for names in self._recorded.values())

    def allows(self, old: str, new: str) -> bool:
        """Return whether ``new`` may be the present name of ``old``. Without a record, ``old`` need only be gone."""
        group = next((group for group, names in sorted(self._recorded.items()) if old in names), None)
        if group is None:
            # A field may keep the name of the variable that it copies.
            rivals = (names for kind, names in self._present.items() if kind != _FIELD or new in names)
            return not any(old in names for names in rivals)

        present = self._present.get(group, [])
        gone = [name for name in self._recorded[group] if name not in present]
        added = [name for name in present if name not in self._recorded[group]]
        if old not in gone or new not in added or len(added) < len(gone):
            return False
        # Only their order tells variables of one kind apart. A further variable may shift the others.
        shift = added.index(new) - gone.index(old)
        return group == _RULE or 0 <= shift <= len(added) - len(gone)


def names_entry(model: Model, limits: Iterable[str]) -> dict[str, list[str]]:
    """Return the table ``names`` to record: the groups of the names that occur in the stored ``limits``."""
    mentioned = {name for form in limits for name in NAME.findall(form)}
    return {group: names for group, names in _groups(model).items() if mentioned.intersection(names)}


def _groups(model: Model) -> dict[str, list[str]]:
    """Return the names of a model, with variables and fields in the order of their declarations."""
    fields = (slot.name.partition("[")[0] for slot in number_slots(model))
    groups = {
        _RULE: sorted({rule.method for rule in model.rules if not belongs_to_environment(rule)}),
        _FIELD: [name for name in dict.fromkeys(fields) if name not in model.variables],
    }
    own = {name for cls in type(model).__mro__ if is_user_class(cls) for name in vars(cls)}
    for name, typ in model.variables.items():
        if name in own and not name.startswith("_"):
            groups.setdefault(_NETWORK if name in model.networks else _kind(typ), []).append(name)
    return groups


def _kind(typ: types.Type) -> str:
    """Return a word such as "map_of_bool", which depends neither on sizes nor on names."""
    kind = next((word for cls, word in _KINDS.items() if isinstance(typ, cls)), "value")
    return f"{kind}_of_{_kind(typ.element_type)}" if isinstance(typ, types.MapType | types.OptionalType) else kind
