"""Tells which rules choose a number from a range that may end too early, as that of a ballot does."""

from conclave.language.data.types import BagType, FifoType, IntType, MapType, OptionalType, RecordType, SetType, Type
from conclave.language.model import Model, Rule
from conclave.semantics.interpreter.parties import node_type
from conclave.semantics.results.scope_text import belongs_to_environment


def chooses_numbers(lifted: Model, rule: Rule) -> bool:
    return not belongs_to_environment(rule) and any(has_numbers(lifted, p.type) for p in rule.parameters)


def has_numbers(lifted: Model, typ: Type) -> bool:
    if isinstance(typ, RecordType):
        return any(has_numbers(lifted, part) for part in typ.types)
    if isinstance(typ, OptionalType | SetType | MapType | BagType | FifoType):
        return has_numbers(lifted, typ.element_type)
    if type(typ) is not IntType:
        return False
    nodes = node_type(lifted)
    return not isinstance(nodes, IntType) or (nodes, nodes.size_name) != (typ, typ.size_name)
