"""Lowers ``match`` patterns to conditions that also assign the captured names."""

from __future__ import annotations

import ast
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from conclave.frontend import core
from conclave.frontend.core import Builtin, Compare, Constant, Expression
from conclave.frontend.source import Origin

_Parts = tuple[list[Expression], list[Expression]]
"""The tests of a pattern, and its captures. Python assigns captures only after all tests have passed."""


@dataclass
class PatternLowering:
    """Lowers patterns, using callbacks from the lowering of the enclosing function."""

    at: Callable[[ast.AST], Origin]
    expression: Callable[[ast.expr], Expression]
    resolve: Callable[[Expression], Any]
    refuse: Callable[[ast.AST, str, str], core.Refused]

    def condition(self, pattern: ast.pattern, subject: Expression, *guards: Expression) -> Expression:
        """Return the condition that the subject matches and the guards then hold."""
        tests, captures = self._parts(pattern, subject)
        parts, at = (*tests, *captures, *guards), self.at(pattern)
        if len(parts) < 2:
            return parts[0] if parts else Constant(at, True)
        return core.Junction(at, True, parts, True)

    def _parts(self, pattern: ast.pattern, subject: Expression) -> _Parts:
        at = self.at(pattern)
        match pattern:
            case ast.MatchValue(value):
                return [Compare(at, "==", subject, self.expression(value))], []
            case ast.MatchSingleton(value):
                return [Compare(at, "is", subject, Constant(at, value))], []
            case ast.MatchAs(inner, name):
                tests, captures = ([], []) if inner is None else self._parts(inner, subject)
                return tests, captures + _capture(at, name, subject)
            case ast.MatchStar(name):
                return [], _capture(at, name, core.Reduce(at, "list", subject))
            case ast.MatchOr(choices):
                conditions = tuple(self.condition(choice, subject) for choice in choices)
                return [core.Junction(at, False, conditions, True)], []
            case ast.MatchSequence(items):
                return self._sequence(at, items, subject)
            case ast.MatchClass():
                return self._instance(pattern, subject)
        return [self.refuse(pattern, "a pattern for a dict", "use if with the keys: if key in table")], []

    def _all(self, first: list[Expression], parts: list[tuple[ast.pattern, Expression]]) -> _Parts:
        lowered = [self._parts(pattern, subject) for pattern, subject in parts]
        captures = [capture for _, captures in lowered for capture in captures]
        return first + [test for tests, _ in lowered for test in tests], captures

    def _sequence(self, at: Origin, items: list[ast.pattern], subject: Expression) -> _Parts:
        count = len(items)
        star = next((k for k, item in enumerate(items) if isinstance(item, ast.MatchStar)), count)
        length = Builtin(at, "len", (subject,))
        fits = Compare(at, "==" if star == count else ">=", length, Constant(at, count - (star < count)))

        def part(k: int) -> Expression:
            if k != star:
                return core.Index(at, subject, Constant(at, k if k < star else k - count))
            return core.Slice(at, subject, Constant(at, k), Constant(at, k + 1 - count or None), None)

        is_sequence = core.Truth(at, Builtin(at, "is_sequence", (subject,)))
        return self._all([is_sequence, fits], [(item, part(k)) for k, item in enumerate(items)])

    def _instance(self, pattern: ast.MatchClass, subject: Expression) -> _Parts:
        at, cls = self.at(pattern), self.expression(pattern.cls)
        is_instance = core.Truth(at, Builtin(at, "isinstance", (subject, cls)))
        if self.resolve(cls) in (bool, int, str) and len(pattern.patterns) == 1:
            return self._all([is_instance], [(pattern.patterns[0], subject)])
        indices = (Constant(at, k) for k in range(len(pattern.patterns)))
        fields: list[Expression] = [Builtin(at, "match_argument", (subject, cls, index)) for index in indices]
        fields += [core.Attribute(at, subject, name) for name in pattern.kwd_attrs]
        return self._all([is_instance], list(zip([*pattern.patterns, *pattern.kwd_patterns], fields, strict=True)))


def _capture(at: Origin, name: str | None, value: Expression) -> list[Expression]:
    return [] if name is None else [core.Let(at, name, value, Constant(at, True))]
