"""An expression that a user has typed, such as ``total()`` or ``role[0]``, and its value in a state.

``parse_expression`` rejects what is wrong in every state. The result fits every copy of the model, such as the one
with absolute counters that reports use.
"""

import ast
import warnings
from collections.abc import Callable, Iterator, Mapping
from enum import Enum
from functools import partial
from itertools import islice
from types import MethodType
from typing import Any

from conclave.base.annotations import signature_of
from conclave.base.errors import Disabled, ModelFault, ModelMistake, UsageError
from conclave.explaining.expression_limits import evaluate_briefly
from conclave.explaining.expressions.expression_names import SELF, Qualifier, describe_parameters, outer_names, types_in
from conclave.explaining.expressions.shortening import is_huge, magnitude, shortened, shortened_items, with_magnitudes
from conclave.language.classes.model_state import sent_messages
from conclave.language.data.data_types import UnionType
from conclave.language.data.read_tracking import locations_read
from conclave.language.data.types import FifoType, MapType, OptionalType, RecordType, Type
from conclave.language.data.values import TypeView, View, to_plain
from conclave.language.instants import is_reading, with_readable_instants
from conclave.language.model import Model, State
from conclave.language.network import NetworkView
from conclave.language.timers import has_instants
from conclave.semantics.interpreter.instrumented import instrumentation
from conclave.semantics.interpreter.interpreter import as_model_error
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.traces.variable_choice import UserExpression

_FILE = "<expression>"
_ATOMS = (bool, int, float, str)
_SCOPES = (ast.Lambda, ast.ListComp, ast.SetComp, ast.DictComp, ast.GeneratorExp)


class _NoValue(ModelFault):
    """An expression has done or returned what no expression may."""


def variable_expression(name: str) -> UserExpression:
    return UserExpression(name, f"{SELF}.{name}" if name.isidentifier() else f"getattr({SELF}, {name!r})")


def evaluator_of(expression: UserExpression, model: Model) -> Callable[[State], Any]:
    """Return the function that gives the value in a state, or raises ``ModelFault``. The model keeps its state."""
    return partial(_value_or_fault, _compile(expression.source, model), model)


def formatter_of(expression: UserExpression, model: Model) -> Callable[[Any], str]:
    """Return the function that formats a value, as reports do for the model's variables."""
    return partial(_format, model, declared_type(_syntax_tree(expression.source), model))


def parse_expression(text: str, model: Model) -> UserExpression:
    """Raise ``UsageError`` for a mistake, with a message to which the caller adds the option and the text."""
    if Traits.of(model).holds_objects:
        raise UsageError("expressions work only for models of rules: for actors and programs, name a variable")
    text = text.strip()
    try:
        tree = _syntax_tree(text)
        if any(isinstance(node, ast.NamedExpr | ast.Yield | ast.YieldFrom | ast.Await) for node in ast.walk(tree)):
            raise UsageError("an expression may only read the state: leave out :=, yield and await")
        tree = Qualifier(model).visit(tree)
        expression = UserExpression(text, ast.unparse(tree))
        _compile(expression.source, model)
    except SyntaxError as error:
        raise UsageError(f"this is no Python expression: {error.msg}") from None
    except RecursionError, MemoryError:
        raise UsageError("the expression is nested too deeply: make it a method of the model") from None

    # An expression that takes long is no mistake, and must not keep the search waiting.
    state = next(model.initial_states())
    for mistake in evaluate_briefly(lambda: islice(_mistakes(expression, model, state), 1)).items:
        raise UsageError(mistake)
    return expression


def _syntax_tree(text: str) -> ast.expr:
    with warnings.catch_warnings(action="ignore"):
        try:
            return ast.parse(text, mode="eval").body
        except ValueError as error:  # such as a null byte
            raise SyntaxError(str(error)) from None


def _compile(source: str, model: Model) -> Callable[[Any], Any]:
    with warnings.catch_warnings(action="ignore"):
        code = compile(f"lambda {SELF}: ({source})", _FILE, "eval")
    function: Callable[[Any], Any] = eval(code, outer_names(model))
    return function


def _mistakes(expression: UserExpression, model: Model, state: State) -> Iterator[str]:
    """Evaluate in one state, and yield the failures that do not depend on the state."""
    try:
        _value(_compile(expression.source, model), model, state)
    except Exception as error:
        if _is_mistake(error, model):
            yield _as_fault(error, model).problem

    for part in _closed_parts(_syntax_tree(expression.source)):
        function = _compile(ast.unparse(part), model)
        try:
            _value(function, model, state)
        except _NoValue:  # a part may be a network or a method
            continue
        except Exception as error:
            with instrumentation(type(model)).applied():
                reads_state = bool(locations_read(model, state, partial(function, model)))
            if not reads_state:
                yield _as_fault(error, model).problem


def _closed_parts(node: ast.AST) -> Iterator[ast.expr]:
    """Yield the entries and calls that no loop variable can occur in."""
    if isinstance(node, ast.Subscript | ast.Call | ast.BinOp):
        yield node
    if not isinstance(node, _SCOPES):
        for child in ast.iter_child_nodes(node):
            yield from _closed_parts(child)


def _is_mistake(error: Exception, model: Model) -> bool:
    """Return whether an error is one of types. None, and the variant of a union, depend on the state."""
    if isinstance(error, _NoValue | Disabled | ModelMistake | UsageError):
        return True
    if not isinstance(error, TypeError | AttributeError | NameError) or "NoneType" in str(error):
        return False
    unions = (typ for typ in types_in(model) if isinstance(typ, UnionType))
    fields = {name for union in unions for variant in union.variants for name in variant.names}
    return not (isinstance(error, AttributeError) and error.name in fields)


def _value(function: Callable[[Any], Any], model: Model, state: State) -> Any:
    current = model.dump()
    sent = sent_messages(model)
    count = len(sent)
    model.load(state)
    try:
        with instrumentation(type(model)).applied():
            value = _evaluated(function(model))
        if len(sent) > count or model.dump() != tuple(state):
            effect = "sends a message" if len(sent) > count else "changes the state"
            raise _NoValue(f"it {effect}: an expression may only read the state")
        return value
    finally:
        del sent[count:]
        model.load(current)


def _evaluated(value: Any) -> Any:
    """Return a value that no longer reads the model's state. Raise ``_NoValue`` for what is no data."""
    if type(value) in _ATOMS:
        return value
    if isinstance(value, MethodType):
        name = value.__name__
        if not isinstance(value.__self__, Model):
            raise _NoValue(f"{name} is a method: call it, as in {name}()")
        count = len(signature_of(value).parameters)
        for_each = f" or [{name}(i) for i in Node]" if count == 1 else ""
        raise _NoValue(f"{describe_parameters(name, value)}: call it, as in {name}({', '.join('0' * count)}){for_each}")
    if isinstance(value, NetworkView):
        raise _NoValue("a network has no value: ask for a link, as with between(0, 1) or count(0, 1)")
    if isinstance(value, Model | TypeView) or (callable(value) and not isinstance(value, View | Type)):
        raise _NoValue("this is a type, a function or the model itself, and no value")

    if isinstance(value, View | str | Enum):
        return value
    if isinstance(value, Mapping):
        return {key: _evaluated(part) for key, part in value.items()}
    if type(value) in (tuple, set, frozenset):
        return type(value)(map(_evaluated, value))
    if hasattr(type(value), "__iter__") and not isinstance(value, tuple | range):
        return list(map(_evaluated, value))
    return value


def _value_or_fault(function: Callable[[Any], Any], model: Model, state: State) -> Any:
    try:
        return _value(function, model, state)
    except Exception as error:
        raise _as_fault(error, model) from None


def _as_fault(error: Exception, model: Model) -> ModelFault:
    if isinstance(error, Disabled):
        return ModelFault("it calls when() or within(), as a rule does")
    if isinstance(error, ModelMistake):
        return ModelFault(error.problem, error.position)
    fault = as_model_error(error)
    position = None if fault.position is None or fault.position.file == _FILE else fault.position
    problem = shortened(with_magnitudes(fault.problem))
    return ModelFault(with_readable_instants(problem) if has_instants(model) else problem, position)


def declared_type(node: ast.expr, model: Model) -> Type | None:
    """Return the type of a part of a variable, or of a choice among such parts. A list has that of its elements."""
    match node:
        case ast.Attribute(value=ast.Name(id="self"), attr=name):
            return model.variables.get(name)
        case ast.Attribute(value=whole, attr=name):
            typ = _without_none(declared_type(whole, model))
            return dict(typ.fields).get(name) if isinstance(typ, RecordType) else None
        case ast.Subscript(value=whole, slice=index) if not isinstance(index, ast.Slice):
            typ = _without_none(declared_type(whole, model))
            return typ.element_type if isinstance(typ, MapType | FifoType) and not _is_list(whole) else None
        case ast.Call(func=ast.Attribute(value=whole, attr="values")):
            typ = declared_type(whole, model)
            return typ.element_type if isinstance(typ, MapType) else None
        case ast.Call(func=ast.Name(id="max" | "min" | "list" | "sorted"), args=[part]) if _is_list(part):
            return declared_type(part, model)
        case ast.ListComp(elt=part) | ast.GeneratorExp(elt=part):
            return declared_type(part, model)
        case ast.Call(func=ast.Name(id="max" | "min"), args=[_, _, *_] as parts) | ast.List(elts=parts):
            return _common_type(parts, model)
        case ast.IfExp(body=one, orelse=other):
            return _common_type([one, other], model)
    return None


def _common_type(parts: list[ast.expr], model: Model) -> Type | None:
    types = [declared_type(part, model) for part in parts]
    return types[0] if types and all(typ == types[0] for typ in types) else None


def _is_list(node: ast.expr) -> bool:
    is_call = isinstance(node, ast.Call) and ast.unparse(node.func).rpartition(".")[2] in ("values", "list", "sorted")
    return is_call or isinstance(node, ast.List | ast.ListComp | ast.GeneratorExp)


def _without_none(typ: Type | None) -> Type | None:
    return typ.element_type if isinstance(typ, OptionalType) else typ


def _format(model: Model, typ: Type | None, value: Any) -> str:
    """A computed number may be an instant or a duration, so one that counts from ``START`` says so."""
    part = partial(_format, model, typ)
    if value is None:
        return "none"
    if isinstance(value, View):
        return repr(value)
    if isinstance(value, Enum):
        return str(value.name)
    if isinstance(value, int) and is_huge(value):
        return magnitude(value)
    if type(value) is list:
        return f"[{shortened_items(map(part, value), len(value))}]"
    if typ is not None:
        try:
            return typ.show(to_plain(typ, value, is_compared=True))
        except ModelFault:
            return _format(model, None, value)

    if type(value) is dict:
        entries = (f"{part(key)}: {part(entry)}" for key, entry in value.items())
        return "{" + shortened_items(entries, len(value)) + "}"
    if type(value) in (set, frozenset):
        members = sorted(map(part, value), key=lambda text: (len(text), text))
        return "{" + shortened_items(members, len(value)) + "}"
    if type(value) is tuple:
        return f"({shortened_items(map(part, value), len(value))})"
    types = () if type(value) in _ATOMS else types_in(model)
    if record := next((one for one in types if getattr(one, "cls", None) is type(value)), None):
        return _format_fields(model, record, value)
    text = shortened(value if isinstance(value, str) else repr(value))
    if not has_instants(model):
        return text
    if isinstance(value, int) and is_reading(-value):
        return f"-({with_readable_instants(str(-value))})"
    return with_readable_instants(text)


def _format_fields(model: Model, record: Any, value: Any) -> str:
    fields = (f"{name}={_format(model, typ, getattr(value, name))}" for name, typ in record.fields)
    return f"{record.cls.__name__}({', '.join(fields)})"
