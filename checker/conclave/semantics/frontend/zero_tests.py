"""Finds the truth tests that take node 0 for no node, as ``if not self.leader[i]`` does."""

from collections.abc import Iterator, Mapping
from typing import Any

from conclave.base.errors import ModelMistake
from conclave.language.data.domains import OptionalOf, Variable
from conclave.language.model import Model
from conclave.semantics.frontend import core


def node_tests(method: core.Function, model: Model) -> Iterator[ModelMistake]:
    tests = (node for node in method.nodes if isinstance(node, core.Truth) and is_test_of_node(node, model))
    return (test.refuse(*describe_test_of_zero(test)) for test in tests)


def is_test_of_node(test: core.Truth, model: Model) -> bool:
    declared = _declaration_of(test.value, type(model).declared_variables)
    return isinstance(declared, OptionalOf) and declared.of is getattr(type(model), "Node", None)


def describe_test_of_zero(test: core.Truth) -> tuple[str, str]:
    """Return the problem and the remedy."""
    remedy = f"write {test.text} is not None; if 0 is to count as false, write {test.text} not in (None, 0)"
    return f"{test.text} is false for 0 as well as for None", remedy


def _declaration_of(expression: core.Node, variables: Mapping[str, Any]) -> Any:
    """Return the declared type of a part of the state, such as ``self.peer[i].leader``; otherwise None."""
    match expression:
        case core.Attribute(base=core.Local(name="self"), name=name):
            declared = variables.get(name)
            return declared.of if isinstance(declared, Variable) else declared
        case core.Attribute(base=owner, name=name):
            return getattr(_declaration_of(owner, variables), "fields", {}).get(name)
        case core.Index(base=whole):
            return getattr(_declaration_of(whole, variables), "of", None)
    return None
