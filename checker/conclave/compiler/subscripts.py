"""What is in square brackets: elements and slices, as they are read, assigned and deleted."""

from __future__ import annotations

import operator
from collections import Counter
from functools import partial
from typing import Any

from conclave.compiler import dicts, lists, queues, sequences
from conclave.compiler.comparison import is_string
from conclave.compiler.evaluator import Evaluator
from conclave.compiler.iteration import listed
from conclave.compiler.iterators import known_number
from conclave.compiler.sequences import Bounds
from conclave.compiler.special_methods import dispatch, ordinary
from conclave.compiler.symbolic_values import (
    NONE,
    Alias,
    Box,
    Cases,
    Frame,
    Method,
    Opaque,
    Place,
    Static,
    Value,
    describe,
    is_dict,
    is_instance_type,
    is_none,
    is_of,
    is_sequence,
)
from conclave.compiler.tabulation import tabulated
from conclave.frontend.core import Attribute, Index, Slice
from conclave.language import types


def key_of(run: Evaluator, base: Any, node: Index, frame: Frame) -> Any:
    """What stands in the brackets."""
    if isinstance(base, (Place, Alias)):
        return run.quiet(node.index, "an index that", frame)
    return run.keep(node.index, frame)


def element(run: Evaluator, base: Any, key: Any, node: Index) -> Any:
    """``base[key]``."""
    if is_of(base, types.MapType):  # as most are
        return dicts.map_entry(run, base, key, node)
    if (result := dispatch(run, "[]", [base, key], node, partial(element, run, node=node))) is not None:
        return result
    if isinstance(base, (Place, Alias, Value)) and is_instance_type(base.type):
        base = run.rvalue(base, node)
    if type(run.peek(base)) is Cases:
        return run.each_object(base, lambda one: element(run, one, key, node), node)
    base = run.present(base, "None cannot be indexed", node)
    content = run.peek(base)
    if is_of(content, types.MapType):
        return dicts.map_entry(run, base, key, node)
    if is_of(content, types.FifoType):
        return queues.element(run, base, key, node)
    if is_dict(content):
        return dicts.look_up(run, base, key, node)
    if is_sequence(content):
        held = run.context.inside_of(base, lists.part_asked(key)) if isinstance(base, Box) else content
        return sequences.element(run, held, key, node)
    if isinstance(base, Static) and isinstance(base.value, range):
        return sequences.element(run, listed(run, base, node), key, node)
    if is_string(content) or run.enum_of(base):
        return (
            tabulated(run, operator.getitem, [base, key], node)
            if is_string(content)
            else tabulated(run, base.value.__getitem__, [key], node)
        )
    raise _no_index(run, base, node)


def _no_index(run: Evaluator, base: Any, node: Index | Slice) -> Exception:
    if isinstance(base, Static) and isinstance(base.value, types.Type):
        plain = node.base.name if isinstance(node.base, Attribute) else node.base.text
        remedy = f"a name with a capital letter declares a type: call the variable {plain[:1].lower()}{plain[1:]}"
        if base.value.is_scalar:
            remedy = f"for its values by index, write list({node.base.text})"
        return run.refuse(f"{node.base.text} is a type, not a variable", remedy, node)
    remedy = "index a map, a queue, a list, a tuple or a dict; make a list of others: list(...)"
    if isinstance(base, Method):
        remedy = f"call it; if {base.name} is a variable too, one of the two needs another name"
    return run.refuse(f"{describe(base)} cannot be indexed", remedy, node)


def assign(run: Evaluator, base: Any, key: Any, value: Any, node: Index) -> None:
    """``base[key] = value``."""
    base = run.present(base, "None cannot be indexed", node)
    content = run.peek(base)
    if isinstance(base, Opaque) or (isinstance(base, Static) and isinstance(base.value, types.Type)):
        remedy = f"declare a variable: {node.base.text.removeprefix('self.').lower()} = Map(...), Set(...) or Fifo(...)"
        raise run.refuse(f"{node.base.text} is a constant, which no rule changes", remedy, node.base)
    if is_of(content, types.MapType):
        store(run, dicts.map_entry(run, run.changeable(base, node), key, node), value, node)
    elif is_dict(content):
        dicts.assign(run, base, key, value, node)
    elif is_sequence(content) or is_of(content, types.FifoType):
        lists.assign_element(run, base, key, value, node)
    else:
        raise _no_index(run, base, node)


def store(run: Evaluator, place: Place, value: Any, node: Index | Attribute, in_place: bool = False) -> None:
    """Assign to a part of the state."""
    if isinstance(place.type, types.MapType) and is_of(value, types.IntType):
        problem = f"{node.text} has a value for each key, not one for all"
        raise run.refuse(problem, f"name the key: {node.text}[i] = ...", node)
    run.write(place, value, node, in_place)


def bounds_of(run: Evaluator, node: Slice, frame: Frame) -> Bounds:
    """What stands between the colons; it must not change the state."""
    found = []
    for end in (node.lower, node.upper, node.step):
        value = None if end is None else run.quiet(end, "an index that", frame)
        if end is not None and is_of(value, types.OptionalType):
            raise run.refuse(f"{end.text}, which may be None, in a slice", f"write {end.text} or 0", end)
        found.append(None if is_none(value) else value)
    lower, upper = (None if one is None else run.number(one, node) for one in found[:2])
    step = 1 if found[2] is None else known_number(run, found[2], "a step of a slice", node)
    if step == 0:
        raise run.refuse("a slice with a step of 0", "use another step", node)
    return lower, upper, step


def part(run: Evaluator, base: Any, bounds: Bounds, node: Slice) -> Any:
    """``base[a:b]``."""
    value = run.rvalue(run.present(base, "None cannot be indexed", node), node)
    if isinstance(value, Cases):
        return run.each(value, lambda one: part(run, one, bounds, node), node)
    value = run.rvalue(ordinary(run, value, ["__getitem__"], node), node)
    if is_of(value, types.FifoType):
        return run.box(queues.sliced(run, value, bounds))
    if not is_sequence(value):
        elements = f"{node.base.text}.values()" if is_of(value, types.MapType) else node.base.text
        raise run.refuse(f"a slice of {describe(base)}", f"make a list of its elements first: list({elements})", node)
    found = sequences.sliced(run, value, bounds, node)
    return run.box(found) if found.kind == "list" else found


def delete(run: Evaluator, base: Any, where: Any, node: Index | Slice) -> None:
    """``del base[key]`` and ``del base[a:b]``."""
    base = run.present(base, "None cannot be indexed", node)
    content, is_slice = run.peek(base), isinstance(node, Slice)
    if is_of(content, types.FifoType):
        target = run.changeable(base, node)
        if is_slice:
            run.write(target, queues.sliced(run, run.rvalue(target, node), where, is_inside=False), node)
        else:
            queues.delete(run, target, where, node)
    elif is_sequence(content) and is_slice:
        lists.delete_slice(run, base, where, node)
    elif is_sequence(content):
        lists.pop(run, base, node, where)
    elif is_dict(content) and not is_slice:
        dicts.pop(run, base, node, where, NONE if content.cls is Counter else None)  # which may lack the key
    else:
        remedy = (
            "a map keeps all its keys: declare its values Optional(...), and assign None"
            if is_of(content, types.MapType)
            else "use discard, remove or clear"
        )
        raise run.refuse(f"del of an element of {describe(base)}", remedy, node)
