"""Finds the lines of an actor class that no reachable step executed, except those that the configuration disables.

``line_tracer.py`` knows which lines ran. ``_ClassCoverage`` walks the syntax tree of a class, and sorts the other
blocks into *excluded* ones, which need a fault that is off or another value of a parameter, and *unreached* ones.
Exclusion then spreads to a fixed point: a block is excluded if only excluded code sends the message, sets the timer or
assigns the attribute that it depends on. Names are matched by spelling, so the result is a hint; no verdict uses it.
"""

import ast
import linecache
from collections.abc import Iterable, Iterator, Sequence

from conclave.language.classes.marks import MARK_KINDS
from conclave.semantics.results.coverage import UnreachedLines
from conclave.systems.actors.actor import Actor
from conclave.systems.actors.line_tracer import lines_of, user_functions
from conclave.systems.actors.local import Behavior
from conclave.systems.actors.predicates import PREDICATES
from conclave.systems.actors.static_conditions import ConstantEvaluator

Method = ast.FunctionDef | ast.AsyncFunctionDef

_CAUSES = {"on_timeout": "set_timer", "on_message": "send", "on_request": "request"}
"""For each handler, the call that triggers it."""
_OBSERVERS = (*PREDICATES, "state")


def unreached_lines(behavior: Behavior, has_faults: bool) -> tuple[UnreachedLines, ...]:
    """Return the blocks that were never entered. This is meaningful only after a complete search."""
    if not behavior.tracer.is_complete:
        return ()
    user_classes = filter(user_functions, dict.fromkeys(behavior.config.classes))
    classes = [_ClassCoverage(behavior, cls, has_faults) for cls in user_classes]
    executed = set[str]().union(*(source.executed for source in classes))
    while True:
        # Excluded code sends no messages and calls no methods, which excludes further code.
        excluded = [statement for source in classes for statement in source.excluded]
        effects = _effects([statement for statement in excluded if ast.unparse(statement) not in executed]) - executed
        mentioned = _symbols([*excluded, *(statement for source in classes for statement in source.outside)])
        if not any(source.exclude_dependents(effects, mentioned) for source in classes):
            return tuple(sorted(lines for source in classes for lines in source.ranges()))


class _ClassCoverage:
    """Classifies the statements of one class as executed, excluded or unreached."""

    def __init__(self, behavior: Behavior, cls: type[Actor], has_faults: bool) -> None:
        self.executed: set[str] = set()
        """The executed simple statements and their symbols, except attributes that only get an initial value."""
        self.excluded: list[ast.AST] = []
        """Code that the configuration disables."""
        self.outside: list[ast.AST] = []
        """Code that is not part of any step, such as invariants."""
        self._unreached: list[tuple[Sequence[ast.stmt], set[str], bool]] = []
        """Each block, the symbols that it depends on, and whether it is the body of a method."""

        functions = user_functions(cls)
        self._tracer = behavior.tracer
        self._has_faults = has_faults
        self._file = functions[0].__code__.co_filename
        self._ran = {line for file, line in self._tracer.reached if file == self._file}
        self._has_code = set[int]().union(*(lines_of(function.__code__) for function in functions))

        try:
            module = ast.parse("".join(linecache.getlines(self._file, functions[0].__globals__)))
        except SyntaxError:  # the file has changed
            return
        self._constants = ConstantEvaluator(behavior.config, cls, module, self._tracer.has_suspicions)

        by_line = {function.__code__.co_firstlineno: function for function in functions}
        self.outside += [node for node in module.body if isinstance(node, Method)]
        for method in ast.walk(module):
            if not isinstance(method, Method):
                continue
            # The code of a decorated function begins at its first decorator.
            function = by_line.get(min(node.lineno for node in (method, *method.decorator_list)))
            if function is not None:
                self._visit_method(method, function)

    def _visit_method(self, method: Method, function: object) -> None:
        is_observer = method.name in _OBSERVERS or any(hasattr(function, mark) for mark in MARK_KINDS)
        self._is_start = method.name in ("on_start", "__init__", "run")

        if is_observer or (method.name.startswith("__") and method.name != "__init__"):
            self.outside += method.body
        elif method.name == "on_restart" and not self._tracer.has_restarts:
            self.excluded += method.body
        elif self._has_run(method.body):
            self._visit(method.body, set())
        else:
            self._unreached.append((method.body, {method.name, _CAUSES.get(method.name, method.name)}, True))

    def exclude_dependents(self, effects: set[str], mentioned: set[str]) -> bool:
        """Exclude one block that depends on an effect of excluded code. Return whether there was one."""
        for entry in self._unreached:
            block, symbols, is_method = entry
            names = symbols - set(_CAUSES.values()) if is_method else set()
            if symbols & effects or names & mentioned:
                self._unreached.remove(entry)
                self.excluded += block
                return True
        return False

    def ranges(self) -> Iterator[UnreachedLines]:
        """Yield the unreached blocks, except for those that are meant never to run or that do nothing."""
        for block, _, _ in self._unreached:
            statements = [statement for statement in block if self._does_something(statement)]
            match statements:
                case [] | [*_, ast.Raise() | ast.Assert(ast.Constant(False))]:
                    continue
            yield UnreachedLines(self._file, statements[0].lineno, block[-1].end_lineno or block[-1].lineno)

    def _does_something(self, statement: ast.stmt) -> bool:
        is_literal = isinstance(statement, ast.Expr) and isinstance(statement.value, ast.Constant)
        is_trivial = is_literal or isinstance(statement, ast.Pass)
        return not is_trivial and not self._has_code.isdisjoint(_lines(statement))

    def _has_run(self, block: Sequence[ast.stmt]) -> bool:
        return any(not self._ran.isdisjoint(_lines(statement)) for statement in block)

    def _visit(self, block: Sequence[ast.stmt], symbols: set[str], is_excluded: bool = False) -> bool:
        """Classify the statements of a block, and return whether the configuration decides if its end is reached.

        ``symbols`` and ``is_excluded`` describe the condition for entering the block.
        """
        last = max((k for k, statement in enumerate(block) if self._has_run([statement])), default=-1)
        for statement in block[: last + 1]:
            symbols, is_excluded = self._visit_statement(statement)

        if is_excluded:
            self.excluded += block[last + 1 :]
        elif block[last + 1 :]:
            self._unreached.append((block[last + 1 :], symbols, False))
        return is_excluded

    def _visit_statement(self, statement: ast.stmt) -> tuple[set[str], bool]:
        """Classify the blocks of an executed statement, and return the condition for getting past it."""
        match statement:
            case ast.If(test, body, orelse) | ast.While(test, body, orelse):
                symbols = _symbols([test])
                never_false = self._rules_out(test, False)
                never_true = self._rules_out(test, True)
                is_decided = self._visit(body, symbols, never_true)
                self._visit(orelse, symbols, never_false)
                if isinstance(statement, ast.If):
                    return symbols, never_true or never_false
                return symbols, is_decided
            case ast.For(_, iterable, body, orelse) | ast.AsyncFor(_, iterable, body, orelse):
                is_decided = self._visit(body, _symbols([iterable]), self._rules_out(iterable, True))
                self._visit(orelse, set(), is_decided)
                return set(), is_decided
            case ast.Match(subject, cases):
                is_fixed = self._constants.is_fixed(subject)
                for case in cases:
                    is_off = is_fixed or (case.guard is not None and self._rules_out(case.guard, True))
                    self._visit(case.body, _symbols([case.pattern]), is_off)
                return set(), is_fixed
            case ast.Try(body, handlers, orelse, final) | ast.TryStar(body, handlers, orelse, final):
                caught = [_symbols([handler.type or ast.Pass()]) for handler in handlers]
                needs_fault = [not self._has_faults and "TimeoutError" in names for names in caught]
                for block in (body, orelse, final):
                    self._visit(block, set())
                for handler, is_off in zip(handlers, needs_fault, strict=True):
                    self._visit(handler.body, set(), is_off)
                return set(), any(needs_fault)
            case ast.With(body=body) | ast.AsyncWith(body=body):
                self._visit(body, set())
            case ast.FunctionDef(name, body=body) | ast.AsyncFunctionDef(name, body=body):
                self._visit(body, {name})
            case _:
                self.executed |= _symbols([statement]) - (_stored(statement) if self._is_start else set())
                self.executed.add(ast.unparse(statement))
        return set(), False

    def _rules_out(self, test: ast.expr, wanted: bool) -> bool:
        # Without a restart, the disk is empty at the start.
        needs_restart = self._is_start and not self._tracer.has_restarts and "disk" in _symbols([test])
        return needs_restart or self._constants.rules_out(test, wanted)


def _lines(statement: ast.stmt) -> range:
    return range(statement.lineno, (statement.end_lineno or statement.lineno) + 1)


def _stored(root: ast.AST) -> set[str]:
    return {node.attr for node in ast.walk(root) if isinstance(node, ast.Attribute) and isinstance(node.ctx, ast.Store)}


def _effects(roots: Sequence[ast.AST]) -> set[str]:
    """Return the symbols that code may trigger: the methods that it calls, what it passes, and what it assigns."""
    symbols = set[str]().union(*map(_stored, roots))
    for node in (node for root in roots for node in ast.walk(root)):
        if isinstance(node, ast.Call | ast.Return | ast.Assign):
            symbols |= {symbol for symbol in _symbols([node]) if symbol[:1].isupper()}
            constants = (part.value for part in ast.walk(node) if isinstance(part, ast.Constant))
            symbols |= {value for value in constants if isinstance(value, str)}
        if isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute):
            symbols.add(node.func.attr)
    return symbols


def _symbols(roots: Iterable[ast.AST]) -> set[str]:
    """Return the attributes, capitalized names and strings in code, which name methods, messages and timers."""
    symbols: set[str] = set()
    for node in (node for root in roots for node in ast.walk(root)):
        match node:
            case ast.Attribute(attr=symbol) | ast.Constant(str(symbol)):
                symbols.add(symbol)
            case ast.Name(symbol) if symbol[0].isupper():
                symbols.add(symbol)
    return symbols
