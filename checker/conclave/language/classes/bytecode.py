"""Bytecode analysis of a model's methods, which needs neither source text nor parameter values.

The functions answer which attributes a class reads, calls or assigns, and which other functions its methods may reach.
They look at the instructions of each function, and never run it.
"""

import dis
import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from functools import lru_cache
from itertools import pairwise
from types import CodeType, FunctionType
from typing import Any

from conclave.base.annotations import own_members
from conclave.base.lazy_imports import global_value
from conclave.language.classes.referenced_names import is_users, names_in, reachable, user_functions
from conclave.language.data.domains import Domain
from conclave.language.data.expressions import Expression
from conclave.language.data.sizes import all_declarations

_ATTRIBUTE_OPS = ("LOAD_ATTR", "LOAD_SUPER_ATTR", "STORE_ATTR")
_IGNORED_OPS = ("CALL", "COPY", "EXTENDED_ARG", "NOP", "PUSH_NULL", "RESUME")
_TRUTH_TESTS = ("POP_JUMP", "TO_BOOL", "UNARY_NOT")


def is_environment_class(cls: type) -> bool:
    """Return whether ``cls`` is ``Model`` or one of the built-in environment classes."""
    return cls.__module__.startswith(("conclave.language.", "conclave.loading."))


def is_user_class(cls: type) -> bool:
    """Return whether ``cls`` is neither part of the environment nor a shipped model."""
    return cls is not object and not cls.__module__.startswith("conclave.")


def instructions_of(code: CodeType) -> Iterator[dis.Instruction]:
    """Yield the instructions, with ``LOAD_CONST`` for each constant: Python has two more ways to load one."""
    for op in dis.get_instructions(code):
        if op.opname == "LOAD_SMALL_INT":
            yield op._replace(opname="LOAD_CONST")
        elif op.opname == "LOAD_COMMON_CONSTANT":
            yield op._replace(opname="LOAD_CONST", argval=vars(dis)["_common_constants"][op.arg])
        else:
            yield op


@dataclass(frozen=True)
class AttributeUse:
    """One place at which a function's bytecode names an attribute."""

    name: str
    on_self: bool
    on_base: bool
    """Whether the receiver is ``super()`` or a class."""
    is_assigned: bool
    is_switch: bool
    """Whether the value is only compared with a constant, tested for truth, or discarded."""


def uses_in(function: FunctionType) -> tuple[AttributeUse, ...]:
    """Return the attribute accesses in a function, including those in nested generators and lambdas."""
    code = function.__code__
    return _uses(code, code.co_varnames[0] if code.co_argcount else None)


@lru_cache(maxsize=1024)
def _uses(code: CodeType, self_name: str | None) -> tuple[AttributeUse, ...]:
    ops = [op for op in instructions_of(code) if op.opname not in _IGNORED_OPS]
    discarded = _discarded_values(code)
    uses = []
    for k, op in enumerate(ops):
        if op.opname not in _ATTRIBUTE_OPS:
            continue

        prev = ops[k - 1].argval
        owner = prev[-1] if isinstance(prev, tuple) and prev else prev  # one instruction may load two names
        is_super = op.opname == "LOAD_SUPER_ATTR" or owner == "super"

        # The padding lets the last instructions be treated like the others.
        following = [*ops[k + 1 : k + 3], op, op]
        is_switch = (
            following[0].opname.startswith(_TRUTH_TESTS)
            or op.offset in discarded
            or (_is_constant(following[0]) and following[1].opname == "COMPARE_OP")
            or (following[0].opname == "COMPARE_OP" and k >= 2 and _is_constant(ops[k - 2]))
        )

        on_base = is_super or (isinstance(owner, str) and owner[:1].isupper())
        on_self = owner == self_name and not is_super
        is_assigned = op.opname == "STORE_ATTR"
        uses.append(AttributeUse(op.argval, on_self, on_base, is_assigned=is_assigned, is_switch=is_switch))

    nested = [use for const in code.co_consts if isinstance(const, CodeType) for use in _uses(const, self_name)]
    return (*uses, *nested)


def _discarded_values(code: CodeType) -> set[int]:
    """Return the offsets of the instructions whose result is dropped, or stored in a local that nothing reads."""
    ops = list(dis.get_instructions(code))
    # One instruction may store a name, and load or store another.
    names = {op.offset: op.argval if isinstance(op.argval, tuple) else (op.argval,) for op in ops}
    read = {
        name for op in ops if "LOAD_FAST" in op.opname for name in names[op.offset][op.opname.startswith("STORE") :]
    }
    return {
        op.offset
        for op, user in pairwise(ops)
        if user.opname == "POP_TOP" or (user.opname.startswith("STORE_FAST") and names[user.offset][0] not in read)
    }


def _is_constant(op: dis.Instruction) -> bool:
    return op.opname == "LOAD_CONST" or op.argval == "UNLIMITED"


def uses_any(cls: type, names: tuple[str, ...]) -> bool:
    """Return whether the user's code uses one of these members of the model, and not just a field of that name."""
    fields = {name for _, declaration in all_declarations(cls) for name in getattr(declaration, "fields", ())}
    functions = (function for function in user_functions(cls) if {*names} & {*names_in(function.__code__)})
    uses = (use for function in functions for use in uses_in(function) if use.name in names)
    return any(use.on_self or use.name not in fields for use in uses)


def calls_base(function: object, name: str) -> bool:
    """Return whether a function accesses ``name`` on ``super()`` or on a class."""
    return isinstance(function, FunctionType) and any(use.on_base and use.name == name for use in uses_in(function))


def is_overridden(cls: type, function: FunctionType) -> bool:
    """Return whether a subclass replaces this method of a base of ``cls``, without calling it."""
    name = function.__name__
    members = [function_of(vars(base)[name]) for base in cls.__mro__ if name in vars(base)]
    return function in members and not all(calls_base(heir, name) for heir in members[: members.index(function)])


def returns_nothing(function: FunctionType) -> bool:
    # In ``return x if c else None``, a jump to the return skips the constant before it.
    returned = [
        op if op.is_jump_target else previous
        for previous, op in pairwise(instructions_of(function.__code__))
        if op.opname == "RETURN_VALUE"
    ]
    return bool(returned) and all(op.opname == "LOAD_CONST" and op.argval is None for op in returned)


def function_of(value: object) -> FunctionType | None:
    """Return the function behind a method, property or static method."""
    function = value.fget if isinstance(value, property) else getattr(value, "__func__", value)
    return function if isinstance(function, FunctionType) else None


def functions_of(classes: Iterable[type]) -> Iterator[FunctionType]:
    """Yield the methods of the classes, and the functions of the same module that they refer to."""
    for cls in classes:
        for function in filter(None, map(function_of, own_members(cls).values())):
            yield function
            yield from _module_callees(function)


@lru_cache(maxsize=64)
def is_assigned(cls: type, variable: str) -> bool:
    """Return whether a method of a model has a statement such as ``self.variable[i] = ...``."""
    functions = functions_of(base for base in cls.__mro__[:-1] if not is_environment_class(base))
    return any(assigns(function, variable) for function in functions)


def assigns(function: FunctionType, variable: str) -> bool:
    if variable not in function.__code__.co_names:
        return False
    # The target of an assignment begins at the same place in the source as the attribute in it.
    starts = [(op, op.positions and op.positions[::2]) for op in dis.get_instructions(function)]
    uses = {start for op, start in starts if op.opname in _ATTRIBUTE_OPS and op.argval == variable}
    return any(op.opname in ("STORE_SUBSCR", "STORE_ATTR") and start in uses for op, start in starts)


def attribute_pairs(code: CodeType) -> Iterator[tuple[str, str]]:
    """Yield each attribute with the next of its chain, or "": ``m.best[i].age`` has (best, age) and (age, "")."""
    chains: dict[object, list[str]] = {}
    for op in dis.get_instructions(code):
        if op.opname in _ATTRIBUTE_OPS:  # those of one chain begin at the same place in the source
            chains.setdefault(op.positions and op.positions[::2], []).append(op.argval)
        elif isinstance(op.argval, CodeType):
            yield from attribute_pairs(op.argval)
    for chain in chains.values():
        yield from pairwise([*chain, ""])


def names_in_classes(classes: Iterable[type]) -> set[str]:
    """Return the names in all methods, and in the helpers and helper classes that they may use."""
    found = set[str]()
    for cls in classes:
        methods = [*functions_of([cls])]
        _, functions = reachable(object, methods)  # without the inherited methods, which read the fault
        named = (function.__globals__.get(name) for function in functions for name in names_in(function.__code__))
        helpers = [base for value in named if isinstance(value, type) for base in value.__mro__ if is_users(base)]
        foreign = set(functions_of(helpers)) - set(methods)
        names, functions = reachable(object, [*methods, *foreign])
        for function in functions:
            own = _own_attributes(function) if function in foreign else set()
            found |= set(names_in(function.__code__)) - own
        if names & {"getattr", "parameters"}:
            found |= {text for function in functions for text in function.__code__.co_consts if isinstance(text, str)}
    return found


def _own_attributes(method: FunctionType) -> set[str]:
    """Return the names that a method uses only on its own object."""
    if method.__code__.co_varnames[:1] != ("self",):  # a static method may get the model first
        return set()
    uses = uses_in(method)
    return {use.name for use in uses} - {use.name for use in uses if not use.on_self}


def reachable_functions(cls: type, function: FunctionType) -> list[FunctionType]:
    """Return a method and all user code that it may call."""
    reached = [function]
    for caller in reached:  # The list grows during the loop.
        names = {use.name for use in uses_in(caller) if use.on_self or use.on_base}
        members = [vars(base).get(name) for base in cls.__mro__ if is_user_class(base) for name in names]
        called = [*filter(None, map(function_of, members)), *_module_callees(caller)]
        reached += [callee for callee in dict.fromkeys(called) if callee not in reached]
    return reached


def _module_callees(function: FunctionType) -> Iterator[FunctionType]:
    for name in names_in(function.__code__):
        callee = function.__globals__.get(name)
        if isinstance(callee, FunctionType) and callee.__globals__ is function.__globals__:
            yield callee


def declaration_dependencies(value: Any) -> set[str]:
    """Return the names that a declaration, or an argument of one, depends on."""
    names = set[str]()
    for part in computed_parts(value):
        if isinstance(part, Expression):
            names.update(re.findall(r"\w+", part.text))
        else:
            names.update(use.name for use in uses_in(part) if use.on_self)
    return names


def computed_parts(value: Any) -> Iterator[Expression | FunctionType]:
    """Yield the expressions and functions in a declaration, or in an argument of one."""
    if isinstance(value, Expression | FunctionType):
        yield value
    elif isinstance(value, Domain):
        yield from computed_parts(vars(value))
    elif isinstance(value, dict | list | tuple):
        for part in value.values() if isinstance(value, dict) else value:
            yield from computed_parts(part)


def named_integers(function: FunctionType) -> set[int]:
    """Return the literals and the global constants in a function."""
    named = (global_value(function.__globals__, name) for name in names_in(function.__code__))
    values = (*(one.argval for one in dis.get_instructions(function) if one.opname.startswith("LOAD_")), *named)
    return {value for value in values if type(value) is int}


def is_plain_arithmetic(function: FunctionType) -> bool:
    """Return whether a function has no power, shift or counted loop, so that large numbers take it no longer."""
    operations = [*dis.get_instructions(function)]
    has_loop = any("JUMP_BACKWARD" in one.opname or isinstance(one.argval, CodeType) for one in operations)
    has_power = any(one.argrepr.startswith(("**", "<<")) for one in operations)
    return not has_loop and not has_power and {"pow", "range", "factorial"}.isdisjoint(function.__code__.co_names)


def branches_before(method: Any, name: str) -> bool:
    """Return whether a jump may skip the first use of a name."""
    instructions = list(dis.get_instructions(method))
    use = next((one.offset for one in instructions if one.argval == name), 0)
    earlier = (one for one in instructions if one.offset < use)
    return any(one.opname.startswith("RETURN") or (one.opcode in dis.hasjrel and one.argval > use) for one in earlier)
