"""Reading, assigning and deleting subscripts and slices.

Each operation dispatches on what is indexed: ``dicts.py`` handles maps and dicts, ``queues.py`` queues, and
``sequences.py`` and ``lists.py`` the other sequences. Indexing a map of the state yields a ``Place``, so that a chain
such as ``self.peer[i].term`` reads or writes only the cells at its end.
"""

import operator
from collections import Counter
from functools import partial
from typing import Any

from conclave.language.data import types
from conclave.semantics.compiler import dicts, lists, queues, sequences
from conclave.semantics.compiler.evaluator import Evaluator, constant_changed
from conclave.semantics.compiler.iteration import to_list
from conclave.semantics.compiler.iterators import constant_int, range_of
from conclave.semantics.compiler.kinds import (
    describe,
    has_type,
    is_deque,
    is_dict,
    is_instance_type,
    is_none,
    is_range,
    is_sequence,
    is_string,
)
from conclave.semantics.compiler.sequences import SliceBounds
from conclave.semantics.compiler.special_methods import as_builtin, dispatch
from conclave.semantics.compiler.symbolic_values import (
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
)
from conclave.semantics.compiler.tabulation import tabulate
from conclave.semantics.compiler.typed_values import integer
from conclave.semantics.frontend.classes import is_type_form
from conclave.semantics.frontend.core import Attribute, Index, Slice


def key_of(evaluator: Evaluator, base: Any, node: Index, frame: Frame) -> Any:
    """Evaluate the index. If ``base`` is in the state, the index must have no side effects."""
    if isinstance(base, (Place, Alias)):
        return evaluator.eval_pure(node.index, "an index that", frame)
    return evaluator.eval_object(node.index, frame)


def element(evaluator: Evaluator, base: Any, key: Any, node: Index) -> Any:
    if has_type(base, types.MapType):  # fast path
        return dicts.map_entry(evaluator, base, key, node)
    if (result := dispatch(evaluator, "[]", [base, key], node, partial(element, evaluator, node=node))) is not None:
        return result

    if isinstance(base, (Place, Alias, Value)) and is_instance_type(base.type):
        base = evaluator.rvalue(base, node)
    if type(evaluator.peek(base)) is Cases:
        return evaluator.map_objects(base, lambda case: element(evaluator, case, key, node), node)
    base = evaluator.not_none(base, "None cannot be indexed", node)
    content = evaluator.peek(base)
    if has_type(content, types.MapType):
        return dicts.map_entry(evaluator, base, key, node)
    if has_type(content, types.FifoType):
        return queues.element(evaluator, base, key, node)
    if is_dict(content):
        return dicts.look_up(evaluator, base, key, node)
    if is_sequence(content) or is_deque(content):
        if isinstance(base, Box):
            content = evaluator.context.load_box(base, lists.constant_key(key))
        return sequences.element(evaluator, content, key, node)
    if is_range(base):
        return sequences.element(evaluator, to_list(evaluator, base, node), key, node)

    if is_string(content) or _is_indexable_type(base):
        return tabulate(evaluator, operator.getitem, [base, key], node)
    raise _not_indexable(content if has_type(content, types.RecordType) else base, node)


def _is_indexable_type(base: Any) -> bool:
    """Return whether ``base`` is an enum, a generic class or the like. The metaclass of a class indexes it."""
    if not isinstance(base, Static) or not is_type_form(base.value):
        return False
    return hasattr(type(base.value), "__getitem__") or hasattr(base.value, "__class_getitem__")


def _not_indexable(base: Any, node: Index | Slice) -> Exception:
    if isinstance(base, Static) and isinstance(base.value, types.Type):
        name = node.base.name if isinstance(node.base, Attribute) else node.base.text
        remedy = f"a name with a capital letter declares a type: call the variable {name[:1].lower()}{name[1:]}"
        if base.value.is_scalar:
            remedy = f"for its values by index, write list({node.base.text})"
        return node.refuse(f"{node.base.text} is a type, not a variable", remedy)

    remedy = "index a map, a queue, a list, a tuple or a dict; make a list of others: list(...)"
    if has_type(base, types.RecordType):
        remedy = f"write {' or '.join(f'{node.base.text}.{name}' for name in base.type.names)}"
    if isinstance(base, Method):
        remedy = f"call it; if {base.name} is a variable too, one of the two needs another name"
    return node.refuse(f"{describe(base)} cannot be indexed", remedy)


def assign(evaluator: Evaluator, base: Any, key: Any, value: Any, node: Index) -> None:
    base = evaluator.not_none(base, "None cannot be indexed", node)
    content = evaluator.peek(base)
    if isinstance(base, Opaque) or (isinstance(base, Static) and isinstance(base.value, types.Type)):
        raise constant_changed(node.base.text, node.base)

    if has_type(content, types.MapType):
        store(evaluator, dicts.map_entry(evaluator, evaluator.lvalue(base, node), key, node), value, node)
    elif is_dict(content):
        dicts.assign(evaluator, base, key, value, node)
    elif is_sequence(content) or is_deque(content) or has_type(content, types.FifoType):
        lists.assign_element(evaluator, base, key, value, node)
    else:
        raise _not_indexable(base, node)


def store(evaluator: Evaluator, place: Place, value: Any, node: Index | Attribute, in_place: bool = False) -> None:
    if isinstance(place.type, types.MapType) and has_type(value, types.IntType):
        problem = f"{node.text} has a value for each key, not one for all"
        raise node.refuse(problem, f"name the key: {node.text}[i] = ...")
    evaluator.write(place, value, node, in_place)


def bounds_of(evaluator: Evaluator, node: Slice, frame: Frame) -> SliceBounds:
    """Evaluate the bounds of a slice, which must have no side effects."""
    bounds = []
    for end in (node.lower, node.upper, node.step):
        value = None if end is None else evaluator.eval_pure(end, "an index that", frame)
        if end is not None and has_type(value, types.OptionalType):
            raise end.refuse(f"{end.text}, which may be None, in a slice", f"write {end.text} or 0")
        bounds.append(None if is_none(value) else value)

    start, stop, stride = bounds
    lower = None if start is None else evaluator.number(start, node)
    upper = None if stop is None else evaluator.number(stop, node)
    step = 1 if stride is None else constant_int(evaluator, stride, "a step of a slice", node)
    if step == 0:
        raise node.refuse("a slice with a step of 0", "use another step")
    return lower, upper, step


def get_slice(evaluator: Evaluator, base: Any, bounds: SliceBounds, node: Slice) -> Any:
    value = evaluator.rvalue(evaluator.not_none(base, "None cannot be indexed", node), node)
    if isinstance(value, Cases):
        return evaluator.map_cases(value, lambda case: get_slice(evaluator, case, bounds, node), node)

    value = evaluator.rvalue(as_builtin(evaluator, value, ["__getitem__"], node), node)
    if has_type(value, types.FifoType):
        return evaluator.box(queues.sliced(evaluator, value, bounds))
    if is_range(value):
        return range_of(evaluator, sequences.sliced(evaluator, to_list(evaluator, value, node), bounds, node), node)
    if is_string(value):
        ends = [NONE if end is None else integer(end) for end in bounds[:2]]
        return tabulate(evaluator, lambda string, start, stop: string[start : stop : bounds[2]], [value, *ends], node)
    if not is_sequence(value):
        elements = f"{node.base.text}.values()" if has_type(value, types.MapType) else node.base.text
        raise node.refuse(f"a slice of {describe(base)}", f"make a list of its elements first: list({elements})")

    result = sequences.sliced(evaluator, value, bounds, node)
    return evaluator.box(result) if result.kind == "list" else result


def delete(evaluator: Evaluator, base: Any, subscript: Any, node: Index | Slice) -> None:
    """Execute ``del base[key]`` or ``del base[a:b]``."""
    base = evaluator.not_none(base, "None cannot be indexed", node)
    content = evaluator.peek(base)
    is_slice = isinstance(node, Slice)

    if has_type(content, types.FifoType):
        target = evaluator.lvalue(base, node)
        if is_slice:
            rest = queues.sliced(evaluator, evaluator.rvalue(target, node), subscript, is_inside=False)
            evaluator.write(target, rest, node)
        else:
            queues.delete(evaluator, target, subscript, node)
    elif is_sequence(content) and is_slice:
        lists.delete_slice(evaluator, base, subscript, node)
    elif is_sequence(content) or (is_deque(content) and not is_slice):
        lists.pop(evaluator, base, node, subscript)
    elif is_dict(content) and not is_slice:
        default = NONE if content.cls is Counter else None  # a Counter allows deleting a key that it lacks
        dicts.pop(evaluator, base, node, subscript, default)
    else:
        remedy = "use discard, remove or clear"
        if has_type(content, types.MapType):
            remedy = "a map keeps all its keys: declare its values Optional(...), and assign None"
        raise node.refuse(f"del of an element of {describe(base)}", remedy)
