"""Executes a model with one of its decisions made otherwise, to test whether that decision keeps a run from its goal.

A *site* is a place in the author's code: an operand of a condition, a call of ``restart_timer``, or a write to a
variable. A ``Switch`` negates the operand, or skips the statement, in the steps of some parties. The idea is predicate
switching (Zhang, Gupta and Gupta, "Locating Faults Through Automated Predicate Switching", 2006).
"""

import ast
import sys
from contextlib import suppress
from copy import deepcopy
from dataclasses import dataclass
from enum import Enum, auto
from typing import Any, NamedTuple

from conclave.base.errors import ModelMistake
from conclave.engines.counterexamples.false_parts.scope import Formatter, Scope
from conclave.language.classes.model_state import sent_messages
from conclave.language.data.types import Plain
from conclave.language.diagnostics.source_positions import is_checker_file, is_environment_file
from conclave.language.model import Model, Rule, State
from conclave.language.steps import Step
from conclave.semantics.frontend.source import source_of
from conclave.semantics.interpreter.instrumented import Instrumentation, recompile, user_functions
from conclave.semantics.interpreter.interpreter import Interpreter, Message
from conclave.semantics.results.condition import NamedValues

_INTERPRETER = "%interpreter"
"""Placeholder constant for the object that the rewritten code asks."""


class SiteKind(Enum):
    CONDITION = auto()
    RESTART = auto()
    WRITE = auto()


@dataclass(frozen=True, eq=False)
class Site:
    kind: SiteKind
    node: Any
    file: str


class Switch(NamedTuple):
    """In the steps of ``method`` by ``actors``, the site never has ``value``. A statement that runs has True."""

    site: Site
    value: bool
    method: str
    actors: frozenset[Plain]


class Effect(NamedTuple):
    state: State
    sent: tuple[Message, ...]


class Visit(NamedTuple):
    site: Site
    value: bool
    values: NamedValues


class Attempt(NamedTuple):
    """What a step does without the clock, and the sites that it passes. ``effect`` is None if it is disabled."""

    effect: Effect | None
    visits: list[Visit]


class SwitchedInterpreter(Interpreter):
    """Applies ``switch`` to steps. Properties and views are evaluated as they are written."""

    def __init__(self, model: Model) -> None:
        super().__init__(model)
        self.switch: Switch | None = None
        self._visits: list[Visit] | None = None
        self._inspected: tuple[Site, Formatter] | None = None
        self._applying: Switch | None = None
        self._sites: list[Site] = []

        codes = dict(self._code.codes)
        for function, is_method in user_functions(type(model)).items():
            file = function.__code__.co_filename
            if not is_checker_file(file) and not is_environment_file(file):
                with suppress(ModelMistake):  # a function without source has no sites
                    marker = _SiteMarker(self._sites, source_of(function).file)
                    codes[function] = recompile(function, is_method, True, marker, {_INTERPRETER: self})
        self._code = Instrumentation(codes, self._code.may_log)

    def attempt(self, state: State, step: Step, switch: Switch | None = None) -> Attempt:
        visits: list[Visit] = []
        self.switch = switch
        self._visits = visits
        try:
            is_stopped = self._untimed_obstacle(state, step) is not None
        finally:
            self.switch = self._visits = None
        return Attempt(None if is_stopped else Effect(self.model.dump(), tuple(sent_messages(self.model))), visits)

    def values_read(self, state: State, step: Step, site: Site, formatter: Formatter) -> NamedValues:
        """Return the values of the parts of a site, at a step's last visit to it."""
        self._inspected = site, formatter
        try:
            visits = self.attempt(state, step).visits
        finally:
            self._inspected = None
        return next(visit.values for visit in reversed(visits) if visit.site is site)

    def decide(self, number: int, value: Any) -> Any:
        """The rewritten code calls this at each site."""
        site = self._sites[number]
        if self._visits is not None:
            values: NamedValues = ()
            if self._inspected and self._inspected[0] is site:
                frame = sys._getframe(1)
                scope = Scope(site.file, {**frame.f_globals, **frame.f_locals}, self._inspected[1])
                with suppress(Exception):  # outside of its frame, a call such as super() fails
                    values = scope.read(site.node)[1]
            self._visits.append(Visit(site, bool(value), values))
        return not self._applying.value if self._applying and self._applying.site is site else value

    def _execute(self, rule: Rule, step: Step) -> None:
        switch = self.switch
        applies = switch is not None and switch.method == rule.method and actor_of(rule, step) in switch.actors
        self._applying = switch if applies else None
        try:
            super()._execute(rule, step)
        finally:
            self._applying = None


def attributes_of(site: Site) -> set[str]:
    """Return the names of the attributes that a condition reads, or that a write changes."""
    target = site.node.targets[0] if isinstance(site.node, ast.Assign) else getattr(site.node, "target", site.node)
    return {node.attr for node in ast.walk(target) if isinstance(node, ast.Attribute)}


def actor_of(rule: Rule, step: Step) -> Plain:
    return None if rule.actor is None else step.arguments[rule.actor].value


class _SiteMarker(ast.NodeTransformer):
    """Passes the sites of a function through ``SwitchedInterpreter.decide``, and appends them to ``sites``."""

    def __init__(self, sites: list[Site], file: str) -> None:
        self._sites = sites
        self._file = file

    def generic_visit(self, node: ast.AST) -> Any:
        if isinstance(node, ast.Assert):
            return node
        kind = _statement_kind(node)
        if kind is not None and isinstance(node, ast.stmt):
            test = self._decision(kind, node, ast.Constant(True))
            return ast.copy_location(ast.If(test, [self._with_conditions(node)], []), node)
        return self._with_conditions(node)

    def _with_conditions(self, node: Any) -> Any:
        match node:
            case ast.If() | ast.IfExp():
                node.test = self._condition(node.test)
            case ast.match_case(guard=ast.expr() as guard):
                node.guard = self._condition(guard)
            case ast.Call(func=ast.Name("when") | ast.Attribute(attr="when"), args=[condition]):
                node.args = [self._condition(condition)]
            case ast.Return(value=ast.expr() as value) | ast.Assign(value=value) if _is_boolean(value):
                node.value = self._condition(value)
        return super().generic_visit(node)

    def _condition(self, node: ast.expr) -> ast.expr:
        if isinstance(node, ast.BoolOp):
            node.values = [self._condition(operand) for operand in node.values]
        elif isinstance(node, ast.UnaryOp) and isinstance(node.op, ast.Not):
            node.operand = self._condition(node.operand)
        else:
            return self._decision(SiteKind.CONDITION, node, node)
        return node

    def _decision(self, kind: SiteKind, node: ast.AST, value: ast.expr) -> ast.expr:
        self._sites.append(Site(kind, deepcopy(node), self._file))
        decide = ast.Attribute(ast.Constant(_INTERPRETER), "decide", ast.Load())
        return ast.copy_location(ast.Call(decide, [ast.Constant(len(self._sites) - 1), value], []), node)


def _is_boolean(node: ast.expr) -> bool:
    """``a or b`` may choose between values of any type."""
    if isinstance(node, ast.BoolOp):
        return any(map(_is_boolean, node.values))
    return isinstance(node, ast.Compare) or (isinstance(node, ast.UnaryOp) and isinstance(node.op, ast.Not))


def _statement_kind(node: ast.AST) -> SiteKind | None:
    match node:
        case ast.Expr(ast.Call(func=ast.Name("restart_timer") | ast.Attribute(attr="restart_timer"))):
            return SiteKind.RESTART
        case ast.Assign(targets=[target, *_]) | ast.AugAssign(target=target):
            # A local name that is not bound would fail the step.
            parts = target.elts if isinstance(target, ast.Tuple) else [target]
            return None if any(isinstance(part, ast.Name) for part in parts) else SiteKind.WRITE
    return None
