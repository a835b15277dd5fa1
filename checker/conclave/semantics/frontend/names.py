"""Static name resolution in a model's functions.

It finds mistakes before execution, and so also in branches that the current parameters disable.
"""

import inspect
from collections.abc import Iterator
from enum import Enum
from types import FunctionType
from typing import Any

from conclave.base.annotations import own_annotations
from conclave.base.errors import ModelMistake
from conclave.language.classes.declarations import trailing_comma
from conclave.language.data.data_types import is_record_class
from conclave.language.data.domains import Domain
from conclave.language.diagnostics.remedies import known_name_remedy, missing_self
from conclave.language.diagnostics.source_positions import is_checker_file, is_environment_file
from conclave.language.election import Election
from conclave.language.model import Model, did_you_mean
from conclave.semantics.frontend import core
from conclave.semantics.frontend.binding import lacks_self
from conclave.semantics.frontend.core import Attribute, Function, Local, Node, Outer
from conclave.semantics.frontend.library import is_tabulated
from conclave.semantics.frontend.source import is_foreign

_UNDEFINED = object()

_DEBUGGING = "delete it, run with --save run.json, and set the breakpoint in: python -m pdb -m conclave replay run.json"
_REMEDIES = {
    "ever": "ever(...) is about earlier states, which a state does not store: use --engine every-n",
    "counted": "counted(...) is about earlier steps, which a state does not store: use --engine every-n",
    "getattr": "write the attribute: self.name",
    "setattr": "write the assignment: self.name = ...",
    "hasattr": "every variable that is declared exists; for a union of classes, use isinstance",
    "id": "compare values with ==",
    "hash": "compare values with ==",
    **dict.fromkeys(("breakpoint", "set_trace"), _DEBUGGING),
}


def name_mistakes(function: Function, model: Model, is_method: bool) -> Iterator[ModelMistake]:
    """Yield a mistake for each name that is undefined or refers to an unsupported callee.

    If ``is_method``, the first parameter is the model, and its attributes are checked too.
    """
    self_name = function.parameters[0] if is_method and function.parameters else None
    for node in function.nodes:
        if isinstance(node, Outer) and _resolve(node, function) is _UNDEFINED:
            yield _undefined_name(node, function, model, self_name)
        elif isinstance(node, Attribute):
            yield from _attribute_mistakes(node, function, model, self_name)
        elif isinstance(node, core.Call):
            callee = _resolve(node.callee, function)
            if _is_foreign(callee, model):
                yield foreign_call(callee, node.callee.text, node, model)
        elif isinstance(node, core.Assign) and isinstance(node.target, Local) and node.target.name in model.variables:
            # A local that is named like a variable, and never read, most likely lacks its "self.".
            name = node.target.name
            targets = {assign.target for assign in function.nodes if isinstance(assign, core.Assign)}
            if not any(isinstance(use, Local) and use.name == name and use not in targets for use in function.nodes):
                yield node.refuse(f"{name} is a local name here, and nothing reads it", f"the variable is self.{name}")


def _resolve(node: core.Expression, function: Function) -> Any:
    """Return the value of a non-local name, which may be qualified by a module, or ``_UNDEFINED``."""
    if isinstance(node, Attribute):
        base = _resolve(node.base, function)
        return getattr(base, node.name, _UNDEFINED) if inspect.ismodule(base) else _UNDEFINED
    try:
        return function.outer(node.name) if isinstance(node, Outer) else _UNDEFINED
    except KeyError:
        return _UNDEFINED


def _is_foreign(callee: Any, model: Model) -> bool:
    if isinstance(callee, FunctionType):
        return is_foreign(callee, type(model)) and not is_checker_file(callee.__code__.co_filename)
    if isinstance(callee, type) and (issubclass(callee, Enum) or is_record_class(callee)):
        return False
    return (inspect.isroutine(callee) or isinstance(callee, type)) and not is_tabulated(callee)


def _attribute_mistakes(
    node: Attribute, function: Function, model: Model, self_name: str | None
) -> Iterator[ModelMistake]:
    name = node.name
    if isinstance(node.base, Local) and node.base.name == self_name:
        # The environment reads its hidden variables only in the configurations that have them.
        is_hidden = name.startswith("_") and is_environment_file(node.position.file)
        if not hasattr(type(model), name) and name not in (*model.variables, *model.parameters) and not is_hidden:
            yield missing_member(model, name, node)
        elif mistake := trailing_comma(inspect.getattr_static(type(model), name, None)):
            yield mistake
        return

    owner = _resolve(node.base, function) if isinstance(node.base, Outer) else None
    if isinstance(owner, type) and issubclass(owner, Enum) and not hasattr(owner, name):
        members = [member.name for member in owner]
        problem = f"{owner.__name__} has no member {name}{did_you_mean(name, members)}"
        yield node.refuse(problem, f"its members are {', '.join(members)}")
    elif isinstance(owner, type) and issubclass(owner, Model) and isinstance(getattr(owner, name, None), Domain):
        yield node.refuse(f"{node.text} is the declaration, not its value in this model", f"write self.{name}")


def missing_member(model: Model, name: str, node: core.Node) -> ModelMistake:
    """Return the mistake for ``self.name``, which the model does not have."""
    cls = type(model)
    remedy = f"declare it in the body of the class: {name} = Var(...) or Map(...)"
    if any(name in own_annotations(base) for base in cls.__mro__):
        remedy = f"write {name} = Map(...), not {name}: Map(...), in the body of the class"
        return node.refuse(f"{name} is annotated, but not declared", remedy)

    from conclave.language.instants import NODE_CLOCKS, PARTY_CLOCKS, WALL_CLOCK

    if name in (WALL_CLOCK, NODE_CLOCKS, PARTY_CLOCKS):
        problem = f"{cls.__name__} reads a clock, but has no Instant"
        return node.refuse(problem, "declare one, such as started = Var(Instant, initial=START)")

    if name == "send" and model.networks:
        remedy = " or ".join(f"self.{network}.send" for network in model.networks)
        return node.refuse(f"{cls.__name__} has no send", f"write {remedy}")

    candidates = [*model.variables, *model.parameters, *(member for member in dir(cls) if not member.startswith("_"))]
    if hint := did_you_mean(name, candidates):
        remedy = f"correct the name, or {remedy}"
    return node.refuse(f"{cls.__name__} has no {name}{hint}", remedy)


def _undefined_name(node: Outer, function: Function, model: Model, self_name: str | None) -> ModelMistake:
    name = node.name
    if name == "self" and lacks_self(function):
        return missing_self(function.name, function.parameters, function.position)
    if hasattr(type(model), name) or name in model.variables:
        return node.refuse(f"{name} is not defined here", f"write {self_name or 'self'}.{name}")
    if remedy := known_name_remedy(name):
        return node.refuse(f"{name} is not defined here", remedy)

    attributes = [*model.variables, *(n for n in dir(type(model)) if not n.startswith("_"))]
    candidates = [*function.local_names, *function.source.function.__globals__, *attributes]
    remedy = "define it at the top of the file, or give it a value before it is used; a text needs quotes"
    return node.refuse(f"{name} is not defined here{did_you_mean(name, candidates)}", remedy)


def functions_used(function: Function, model: Model, is_method: bool) -> Iterator[tuple[FunctionType, bool]]:
    """Yield the functions that ``function`` may call, each with whether it is a method of the model."""
    self_name = function.parameters[0] if is_method and function.parameters else None
    for node in function.nodes:
        if isinstance(node, Attribute) and isinstance(node.base, core.Super):
            yield from _resolve_method(node.name, type(model), node.base.after)
        elif isinstance(node, Attribute) and isinstance(node.base, Local) and node.base.name == self_name:
            yield from _resolve_method(node.name, type(model), None)
        elif isinstance(node, Outer):
            value = _resolve(node, function)
            if isinstance(value, FunctionType) and not is_foreign(value, type(model)):
                yield value, False


def _resolve_method(name: str, model: type, after: type | None) -> Iterator[tuple[FunctionType, bool]]:
    """Yield the function behind a model attribute. For ``super()``, lookup starts after the class ``after``."""
    bases = list(model.__mro__)
    if after is not None:
        bases = bases[bases.index(after) + 1 :] if after in bases else []

    base = next((base for base in bases if name in vars(base)), Model)
    value: Any = vars(base).get(name)
    if isinstance(value, staticmethod) and isinstance(value.__func__, FunctionType):
        yield value.__func__, False
    if isinstance(value, property):
        value = value.fget
    if base is not Model and isinstance(value, FunctionType):
        yield value, True


class ForeignCall(ModelMistake):
    """A call of an unsupported function. It is harmless in a branch that the parameters disable."""


def foreign_call(function: Any, name: str, node: Node, model: Model) -> ModelMistake:
    """Return the mistake for calling ``function``, which the source refers to as ``name``."""
    module = getattr(function, "__module__", None) or ""
    remedy = _REMEDIES.get(name.rpartition(".")[2], "write out what you need as a method or a function of your own")
    if module == "random" or name.startswith("random.") or ".random." in name:
        nodes = "Election.Node" if isinstance(model, Election) else "Node"
        remedy = f"draw a parameter of the rule: @rule(i={nodes}, x=Uniform(Range(6))) for 0 to 5; add x to the method"
    elif name.rpartition(".")[2] == "sleep":
        remedy = "delete the call, since any time may pass between two steps; to wait, use @timeout or a Timer"
    elif module == "time" or name.startswith("datetime."):
        is_monotonic = getattr(function, "__name__", "").startswith(("monotonic", "perf_counter"))
        reading = "self.monotonic(i)" if is_monotonic else "self.now(i)"
        remedy = f"read the clock of node i with {reading}, and keep the result in an Instant; or declare a Timer"
        if not is_monotonic:
            remedy += "; for whole seconds, declare truncate = Truncation(1000), and write self.truncate(self.now(i))"
    return ForeignCall(f"a call of {name}, which is no function of the model", remedy, node.position)
