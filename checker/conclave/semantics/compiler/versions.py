"""The primitives of ``language/faults/version_views.py``, and the helpers that the properties of a mix call."""

from collections.abc import Callable, Sequence
from contextlib import suppress
from functools import cache
from inspect import getattr_static
from types import FunctionType
from typing import Any

from conclave.base.errors import Disabled, ModelMistake
from conclave.language.classes.bytecode import function_of
from conclave.language.classes.referenced_names import reachable
from conclave.language.data.types import IntType, OptionalType
from conclave.language.diagnostics.source_positions import is_author_file
from conclave.language.faults import version_views
from conclave.semantics.compiler.context import Context
from conclave.semantics.compiler.conversion import convert
from conclave.semantics.compiler.evaluator import Evaluator
from conclave.semantics.compiler.kinds import has_type
from conclave.semantics.compiler.symbolic_values import Aggregate, Method, SelfReference, Static, Value
from conclave.semantics.compiler.typed_values import as_rule_value, from_plain, truth
from conclave.semantics.frontend.core import Node

_MAY_BE_NODE = IntType, OptionalType


def call(evaluator: Evaluator, function: Callable[..., Any], arguments: Sequence[Any], node: Node) -> Any:
    if function is version_views.releases_in:
        return from_plain(evaluator.terms, function(evaluator.model))
    model, name, *rest = arguments
    if function is version_views.as_version:
        return SelfReference(release=name.value) if hasattr(evaluator.model, "__views__") else model
    if function is version_views.is_dropped:
        return _is_dropped(evaluator, name.value, rest[0].value, rest[1:], node)
    evaluator.context.narrowing.reads_truncated = False  # a step begins; what was read is of another version's step
    view = version_views.as_version(evaluator.model, model.release)
    items = enumerate(evaluator.rvalue(rest[0], node).items)
    return Aggregate(tuple(_seen_argument(evaluator, view, name.value, k, item, node) for k, item in items))


def _seen_argument(evaluator: Evaluator, view: Any, rule: str, k: int, argument: Any, node: Node) -> Any:
    translation = view.__translation__((rule, k))
    if translation is None:
        return argument
    seen = Value(translation.seen, evaluator.convert(argument, translation.shared, node).leaves)
    if view.__version__.is_fault(rule):
        return convert(evaluator.terms, seen, translation.own, lambda holds, _: evaluator.context.guard(holds))
    return as_rule_value(evaluator.terms, seen)


def shared_arguments(evaluator: Evaluator, method: Method, values: Sequence[Any], node: Node) -> Sequence[Any]:
    """Return the arguments of an operation of a network, with a version's message in the type of the network."""
    translation = method.receiver.translation
    if method.name == "between":
        problem = "between cannot list messages whose type differs between the versions"
        raise node.refuse(problem, "use count, or note in a variable what was sent")
    k = {"send": 2, "broadcast": 1}.get(method.name, len(values))
    if k >= len(values):
        return values
    message = Value(translation.shared, evaluator.convert(values[k], translation.seen, node).leaves)
    return [*values[:k], message, *values[k + 1 :]]


def _is_dropped(evaluator: Evaluator, network: str, release: str, arguments: Sequence[Any], node: Node) -> Value:
    mix: Any = evaluator.model
    terms = evaluator.terms
    ends = [evaluator.number(end, node) for end in arguments[:2]]
    leaves = evaluator.convert(arguments[2], mix.networks[network].message, node).leaves
    cases = []
    for link, patterns in mix.__dropped__(release, network).items():
        is_link = terms.and_(*(terms.eq(end, terms.int(number)) for end, number in zip(ends, link, strict=True)))
        for pattern in patterns if is_link.high else ():
            cases.append(terms.and_(is_link, *(terms.eq(terms.number(leaves[k]), terms.int(v)) for k, v in pattern)))
    return truth(terms.or_(*cases))


def require_one_answer(
    evaluator: Evaluator, function: Any, arguments: Sequence[Any], keywords: dict[str, Any], node: Node
) -> None:
    """Refuse a helper that may be asked about a node on behalf of no version, unless all versions answer alike."""
    given = [evaluator.peek(argument) for argument in (*arguments, *keywords.values())]
    written = function_of(function)
    if written is None or SelfReference() not in given or not any(has_type(one, _MAY_BE_NODE) for one in given):
        return
    if not (is_author_file(written.__code__.co_filename) and is_author_file(node.position.file)):
        return

    answers = set()
    mix: Any = type(evaluator.model)
    name = next((name for base in mix.__mro__ for name, member in vars(base).items() if member is function), None)
    for release, view in mix.__views__.items():
        own = _namesake(view.__version__, written) if name is None else getattr_static(view, name, None)
        if function_of(own) is None:
            continue
        context = Context(evaluator.context.cells, writable=False)
        context.changes = dict(evaluator.context.changes)
        beside = type(evaluator)(evaluator.model, context)
        model = SelfReference(release=release)
        passed = [model if one == SelfReference() else one for one in arguments]
        named = {key: model if one == SelfReference() else one for key, one in keywords.items()}
        with suppress(ModelMistake, Disabled):  # it reads what this version lacks, or it is no mere question
            answer = beside.snapshot(beside.call(*unbound(own, view, passed), named, node.position), node)
            answers.add(answer.leaves if isinstance(answer, Value) else answer)
    if len(answers) > 1:
        problem = f"{name or written.__name__} answers differently in the versions, and nothing here says whose it is"
        remedy = f"ask the version of a node: as_node(self, i).{name or written.__name__}(...)"
        if name is None:
            remedy = f"give it as_node(self, i) in place of self; if its code differs, make it a method, and {remedy}"
        raise node.refuse(problem, remedy)


def unbound(member: Any, cls: type, arguments: Sequence[Any]) -> tuple[Any, Sequence[Any]]:
    """Return the function behind a member of a class, and what it gets of arguments that begin with ``self``."""
    if isinstance(member, staticmethod | classmethod):
        return member.__func__, [*[Static(cls)] * isinstance(member, classmethod), *arguments[1:]]
    return member, arguments


@cache
def _namesake(version: Any, function: FunctionType) -> FunctionType:
    """Return what a version has in the place of a function that is no method."""
    own = reachable(version.model, version.members)[1]
    if function in own or not function.__qualname__.isidentifier():
        return function
    return next((one for one in own if one.__qualname__ == function.__qualname__), function)
