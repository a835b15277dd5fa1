"""Reads from the source which steps and messages can lead to a line that the run has not executed.

The answers only choose what to look at. If the source leaves a question open, every step or message fits.
"""

import ast
import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from typing import Any

from conclave.base.errors import ModelMistake
from conclave.explaining.node_versions import self_of
from conclave.explaining.why.slicing.possible_effects import EffectKind, Key, PossibleEffect
from conclave.hints.recording.events import Branch, Effect, Site
from conclave.hints.recording.rewriting import is_authored, stored_names
from conclave.language.data.data_types import UnionType
from conclave.language.data.types import Plain
from conclave.language.data.values import View
from conclave.language.model import Model
from conclave.semantics.frontend.source import FunctionSource, source_of
from conclave.semantics.interpreter.instrumented import user_functions

ANY = object()
"""A key whose value is unknown or does not matter."""

_Known = Mapping[tuple[int, str], Plain]
"""The values of some local names, by the depth of their function below the rule."""
_SELF = (-1, "self")
"""The key of the model, which in an upgrade differs by version."""

_KindTest = tuple[set[str], bool]
"""Some kinds of messages, and whether a message has to be of one of them or of none."""


class Addressing:
    def __init__(self, model: Model) -> None:
        self._model = model
        self._sources: list[FunctionSource] = []
        for function in filter(is_authored, user_functions(type(model))):
            with suppress(ModelMistake):  # a function without source has no lines
                self._sources.append(source_of(function))
        self._state_names = {name for source in self._sources for name in _names_of_state(source.tree)}
        self._strings = {name: text for source in self._sources for name, text in _named_strings(source)}
        carried = (links.carries for links in model.networks.values())
        self._tests: dict[PossibleEffect, list[_KindTest]] = {}
        self._kinds: dict[tuple[Site, ...], set[str]] = {}
        self._keys: dict[object, list[Plain]] = {}
        self._classes = {
            one.cls.__name__ for union in carried if isinstance(union, UnionType) for one in union.variants
        }

    def fits(self, line: PossibleEffect, keys: Sequence[Plain], arguments: Mapping[str, Plain]) -> bool:
        """Return whether a line can have these keys in a step with these arguments.

        The keys are the indices of a write, the ends of a send, or the arguments of a timer.
        """
        call = line, *arguments.items()
        if call not in self._keys:
            self._keys[call] = self._key_values(line, {(0, name): value for name, value in arguments.items()})
        values = self._keys[call]
        if line.kind is EffectKind.SEND and values == [keys[1], ANY]:
            return False  # an open target, as in a broadcast, is taken to be another party
        return may_match(values, keys)

    def skipped_keys(self, line: PossibleEffect, branch: Branch) -> list[Plain]:
        """Return the keys that a line would have had in the iteration in which a branch has left it out.

        Some may be ``ANY``. All are outside of a loop, where the branch leaves the line out for every key.
        """
        if not branch.loops:
            return [ANY] * len(_keys_of(line))
        outdated = {name for code in branch.skipped for name in stored_names(code)}
        depth = len(branch.callers)
        known = {(depth, name): ANY if name in outdated else content for name, content in branch.locals.items()}
        return [ANY if value is None else value for value in self._key_values(line, known)]

    def _key_values(self, line: PossibleEffect, known: _Known) -> list[Plain]:
        known = {**known, _SELF: self_of(self._model, line.rule)}
        values = (self._value(key.expression, key.stack, known) for key in _keys_of(line))
        return [ANY if isinstance(value, View) else value for value in values]

    def can_trigger(self, send: PossibleEffect | Effect, line: PossibleEffect, text: str = "") -> bool:
        """Return whether the kind of message that ``send`` sends can lead a handler to ``line``.

        text: the message, if it is known. One line may send several kinds.
        """
        words = set(re.findall(r"\w+", text))
        kinds = self.kinds_of(send) & words or self.kinds_of(send)
        if not kinds or self.awaited(line) & words:
            return True
        tests = self._kind_tests(line)
        kinds = kinds.difference(*(tested for tested, is_required in tests if not is_required))
        return bool(kinds) and all(kinds & tested for tested, is_required in tests if is_required)

    def kinds_of(self, send: PossibleEffect | Effect) -> set[str]:
        """Return the kinds of messages that a line sends; none if its source does not say."""
        if isinstance(send, PossibleEffect) and self._forwards(send):
            return self.awaited(send)
        stack = (*send.callers, send.site)
        if stack not in self._kinds:
            content = _call_arguments(send.site.node)[2:]
            self._kinds[stack] = {kind for part in content for kind in self._kinds_sent(part, stack)}
        return self._kinds[stack]

    def awaited(self, line: PossibleEffect) -> set[str]:
        """Return the kinds of messages for which a handler has this line."""
        tests = self._kind_tests(line)
        required = min((tested for tested, is_required in tests if is_required), key=len, default=set[str]())
        return required.difference(*(tested for tested, is_required in tests if not is_required))

    def is_dispatch(self, test: ast.AST) -> bool:
        """Return whether a condition only tells kinds of messages apart."""
        return any(self._tests_in(test, True)) and any(self._tests_in(test, False))

    def _forwards(self, send: PossibleEffect) -> bool:
        """Return whether a line of a handler sends the very message that the handler has got."""
        stack = (*send.callers, send.site)
        content = next(iter(_call_arguments(send.site.node)[2:]), None)
        while isinstance(content, ast.Name) and not self._is_assigned(content.id, stack[-1]):
            if len(stack) == 1:
                return send.rule.network is not None and content.id == send.rule.message_names[2]
            content = self._argument(content.id, stack)
            stack = stack[:-1]
        return False

    def _is_assigned(self, name: str, site: Site) -> bool:
        function = self._function_around(site)
        return function is None or any(name in stored_names(node) for node in ast.iter_child_nodes(function.tree))

    def _reads_model(self, expression: ast.AST) -> bool:
        return not self._state_names.isdisjoint(_names_in(expression))

    def _function_around(self, site: Site) -> FunctionSource | None:
        return next((one for one in self._sources if one.file == site.file and _spans(one.tree, site.line)), None)

    def _value(self, expression: ast.expr | None, stack: Sequence[Site], known: _Known) -> Plain:
        """Evaluate an expression such as ``(i + 1) % self.n``. Return ``ANY`` if it may depend on the state."""
        if expression is None or any(self._may_vary(node, known[_SELF]) for node in ast.walk(expression)):
            return ANY
        names: dict[str, Any] = {"self": known[_SELF]}
        for name in {node.id for node in _names_in(expression)} - {"self"}:
            names[name] = known.get((len(stack) - 1, name), ANY)
            if names[name] is ANY:
                names[name] = self._value_of_name(name, stack, known)
            if names[name] is ANY:
                return ANY
        if isinstance(expression, ast.Name):
            return names[expression.id]
        with suppress(Exception):  # a guard may exclude these arguments
            return eval(ast.unparse(expression), names)
        return ANY

    def _value_of_name(self, name: str, stack: Sequence[Site], known: _Known) -> Plain:
        if definition := self._definition(name, stack[-1]):
            return self._value(definition, stack, known)
        if argument := self._argument(name, stack):
            return self._value(argument, stack[:-1], known)
        function = self._function_around(stack[-1])
        if function is None or name in function.local_names:
            return ANY
        return function.function.__globals__.get(name, ANY)

    def _definition(self, name: str, site: Site) -> ast.expr | None:
        """Return the value of a local variable that is assigned only once."""
        function = self._function_around(site)
        if function is None or name in function.parameters:
            return None
        uses = (node for node in function.nodes if isinstance(node, ast.Name) and node.id == name)
        stores = [node for node in uses if isinstance(node.ctx, ast.Store)]
        assignments = (node for node in function.nodes if isinstance(node, ast.Assign))
        return next((node.value for node in assignments if node.targets == stores), None)

    def _may_vary(self, node: ast.AST, model: Model) -> bool:
        if isinstance(node, ast.Call):
            return not self._is_formula(node.func, model)
        return isinstance(node, ast.Attribute) and node.attr in self._model.variables

    def _is_formula(self, callee: ast.expr, model: Model) -> bool:
        """Return whether a method, such as ``self.successor``, reads no variable and calls nothing."""
        match callee:
            case ast.Attribute(ast.Name("self"), name):
                method = getattr(type(model), name, None)
                for source in (one for one in self._sources if one.function is method):
                    return not any(isinstance(node, ast.Call) or self._may_vary(node, model) for node in source.nodes)
        return False

    def _argument(self, name: str, stack: Sequence[Site]) -> ast.expr | None:
        function = self._function_around(stack[-1])
        if function is None or len(stack) == 1 or not isinstance(call := stack[-2].node, ast.Call):
            return None
        is_method = isinstance(call.func, ast.Attribute)
        given = dict(zip(function.parameters[is_method:], call.args, strict=False))
        return next((keyword.value for keyword in call.keywords if keyword.arg == name), given.get(name))

    def _kinds_sent(self, content: ast.AST, stack: Sequence[Site]) -> Iterator[str]:
        yield from self._kinds_in(content)
        for node in ast.walk(content):
            if isinstance(node, ast.Name) and (argument := self._argument(node.id, stack)):
                yield from self._kinds_sent(argument, stack[:-1])

    def _kinds_in(self, node: ast.AST) -> set[str]:
        """Return the strings, named constants and classes of messages of which a value is made."""
        match node:
            case ast.Constant(str(kind)):
                return {kind}
            case ast.Name() if node in self._strings:
                return {self._strings[node]}
            case ast.Name(name) | ast.Attribute(attr=name) if name.isupper() or name in self._classes:
                return {name}
            case ast.Compare():
                return set()
        return {kind for child in ast.iter_child_nodes(node) for kind in self._kinds_in(child)}

    def _kind_tests(self, line: PossibleEffect) -> list[_KindTest]:
        if line not in self._tests:
            self._tests[line] = list(self._tests_on_way(line))
        return self._tests[line]

    def _tests_on_way(self, line: PossibleEffect) -> Iterator[_KindTest]:
        for site in (*line.callers, line.site):
            function = self._function_around(site)
            if function is not None and isinstance(function.tree, ast.FunctionDef):
                yield from self._tests_before(function.tree.body, site.line)

    def _tests_before(self, block: Sequence[ast.stmt], line: int) -> Iterator[_KindTest]:
        """Yield the tests that a message passes on its way through a block to a line."""
        for statement in (statement for statement in block if statement.lineno <= line):
            match statement:
                case ast.If(test, body, orelse) if _spans(statement, line):
                    is_in_body = any(_spans(inner, line) for inner in body)
                    yield from self._tests_in(test, is_in_body)
                    yield from self._tests_before(body if is_in_body else orelse, line)
                case ast.If(test, [*_, ast.Return()]):
                    yield from self._tests_in(test, False)
                case ast.Expr(ast.Call(ast.Name("when"), [test])):
                    yield from self._tests_in(test, True)
                case ast.Match(subject, cases):
                    for case in (case for case in cases if any(_spans(inner, line) for inner in case.body)):
                        yield from () if self._reads_model(subject) else self._tests_in(case.pattern, True)
                        yield from self._tests_before(case.body, line)

    def _tests_in(self, test: ast.AST, result: bool) -> Iterator[_KindTest]:
        """Yield what the result of a condition implies about the kind of the message."""
        match test:
            case ast.BoolOp(operator, operands) if isinstance(operator, ast.And) == result:
                for operand in operands:
                    yield from self._tests_in(operand, result)
            case ast.UnaryOp(ast.Not(), operand):
                yield from self._tests_in(operand, not result)
            case ast.Compare(left, [operator], [right]) if not self._reads_model(left) and (
                kinds := self._kinds_in(right)
            ):
                if isinstance(operator, ast.Eq | ast.Is | ast.In):
                    yield kinds, result
                elif isinstance(operator, ast.NotEq | ast.IsNot | ast.NotIn):
                    yield kinds, not result
            case ast.Call(ast.Name("isinstance")) | ast.pattern() if kinds := self._kinds_in(test):
                yield kinds, result


def may_match(values: Sequence[Plain], keys: Sequence[Plain]) -> bool:
    return all(value is ANY or key is ANY or value == key for value, key in zip(values, keys, strict=False))


def _keys_of(line: PossibleEffect) -> list[Key]:
    if line.kind is EffectKind.WRITE:
        return [selector for selector in line.path if isinstance(selector, Key)]
    arguments = _call_arguments(line.site.node)
    expressions = arguments[:2] if line.kind is EffectKind.SEND else arguments[1:]
    return [Key(expression, (*line.callers, line.site)) for expression in expressions]


def _call_arguments(call: ast.AST) -> list[ast.expr]:
    """Return the arguments of a send or a restart, in the order of its parameters."""
    if not isinstance(call, ast.Call):
        return []
    named = {keyword.arg: keyword.value for keyword in call.keywords}
    return [*call.args, *(named[name] for name in ("source", "target", "message") if name in named)]


def _named_strings(source: FunctionSource) -> Iterator[tuple[ast.Name, str]]:
    """Yield the uses of global string constants, with their values."""
    for name in _names_in(source.tree):
        value = source.function.__globals__.get(name.id)
        if type(value) is str and name.id not in source.local_names:
            yield name, value


def _spans(node: Any, line: int) -> bool:
    return bool(node.lineno <= line <= node.end_lineno)


def _names_in(code: ast.AST) -> list[ast.Name]:
    return [node for node in ast.walk(code) if isinstance(node, ast.Name)]


def _names_of_state(function: ast.AST) -> list[ast.Name]:
    """Return the uses of ``self``, and of the local variables that are computed from it."""
    derived = {"self"}
    for node in ast.walk(function):
        if isinstance(node, ast.Assign) and any(name.id in derived for name in _names_in(node.value)):
            derived.update(name.id for name in _names_in(node) if isinstance(name.ctx, ast.Store))
    return [name for name in _names_in(function) if name.id in derived]
