"""Symbolic execution of statements and functions. Calls are inlined, loops unrolled."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from contextlib import nullcontext
from dataclasses import dataclass, field
from typing import Any

from conclave.base.deadline import keep_going
from conclave.base.errors import Disabled, ModelMistake, Position
from conclave.base.stack import deep_stack
from conclave.compiler import assignments, subscripts
from conclave.compiler.context import Fork
from conclave.compiler.evaluator import Evaluator
from conclave.compiler.expr import Expr, Kind, TooLarge
from conclave.compiler.iteration import is_ordered, visit
from conclave.compiler.local_names import Names, merged
from conclave.compiler.loop_ends import Survivors
from conclave.compiler.sequences import demand_order
from conclave.compiler.set_order import Turns
from conclave.compiler.symbolic_values import (
    BOXES,
    NONE,
    NOTHING,
    Cases,
    Closure,
    Display,
    Frame,
    Stream,
    Value,
    is_iterator,
    is_none,
    is_of,
)
from conclave.compiler.truth_tests import NO_RESULT, check_result, forgets_return, is_predicate
from conclave.frontend import core
from conclave.frontend.binding import bind, default_of
from conclave.frontend.core import MOST_WHILE_TURNS, TOO_MANY_TURNS, Block
from conclave.frontend.lowering import lower
from conclave.language.types import BoolType

Ways = list[tuple[Expr, Names]]
"""Paths that have left a block before its end, each with the local names as they were there."""


@dataclass
class Loop:
    """A loop being executed: the paths that have left it, and those that have gone on to its next turn."""

    broken: Ways = field(default_factory=list)
    continued: Ways = field(default_factory=list)


def execute_function(
    run: Evaluator, callee: Any, arguments: Sequence[Any], named: dict[str, Any], position: Position | None
) -> Any:
    """What a Python function or a ``Closure`` returns, executed where the context stands. ``position``: of the call."""
    is_inner = isinstance(callee, Closure)
    function = callee.function if is_inner else lower(callee)
    if function.refusals and run.mistakes is None:
        raise function.refusals[0]
    if any(frame.function is function for frame in run.running):
        remedy = "recursion is not part of the language: use a loop, with a list of what is left to do"
        raise ModelMistake(f"{function.name} calls itself, directly or through others", remedy, position)

    def default(name: str) -> Any:
        return callee.defaults[name] if is_inner else run.static(default_of(function, name), function)

    names = bind(function, arguments, named, position, default, lambda rest: Display(tuple(rest)))
    frame = Frame(function, names, run.context.path, callee.around if is_inner else None)
    run.running.append(frame)
    try:
        writes = run.context.writes
        if len(run.running) > 1:
            result = Executor(run, frame).result()
        else:
            with deep_stack():
                result = Executor(run, frame).result()
        if not is_of(result, BoolType) and is_predicate(run, callee):
            check_result(run, function, result)
        return NO_RESULT if is_none(result) and writes == run.context.writes and forgets_return(function) else result
    except RecursionError:
        if len(run.running) > 1:
            raise
        problem = f"{function.name} is nested too deeply: it goes through hundreds of calls, or of ifs that return"
        raise ModelMistake(problem, "look values up in a dict or a tuple, or write a loop", function.position) from None
    finally:
        run.running.pop()


class Executor:
    """Executes the statements of one function."""

    def __init__(self, run: Evaluator, frame: Frame) -> None:
        self.run, self.frame = run, frame
        self.context, self.terms = run.context, run.terms
        self.loops: list[Loop] = []
        self.returns: list[tuple[Expr, Any, Names]] = []
        self.ended = 0
        """How many paths have ended within the function, by a return or a failure."""

    def result(self) -> Any:
        """Execute the body; what it returns."""
        context, frame, path = self.context, self.frame, self.context.path
        self.block(frame.function.body)
        if context.path is not self.terms.false:
            self.returns.append((context.path, NONE, frame.names))
        context.path = path
        if not self.returns:
            return NOTHING if self.ended else NONE
        _, result, frame.names = self.returns[-1]
        for condition, value, names in reversed(self.returns[:-1]):
            result = self.run.choose(condition, value, result)
            if frame.is_captured and not isinstance(result, Value):
                frame.names = merged(self.run, condition, names, frame.names)
        return result

    def block(self, statements: Block) -> None:
        """Execute statements one after the other."""
        context, run = self.context, self.run
        for k, statement in enumerate(statements):
            if context.path is self.terms.false:
                return
            path, base, self.frame.start = context.path, context.base, context.path
            context.reach(statement)
            try:
                if type(statement) is not core.If:
                    _STATEMENTS[type(statement)](self, statement)
                elif self._decide(statement, statements[k + 1 :]):
                    return
            except (TooLarge, ModelMistake, Disabled) as problem:
                if isinstance(problem, TooLarge):
                    problem = run.refuse(
                        "a number here may pass 2^62", "bound it: give variables smaller ranges", statement
                    )
                if run.mistakes is None:
                    raise problem from None
                context.path, context.base, context.enabled = path, base, self.terms.true
                if isinstance(problem, ModelMistake):
                    self._go_on(statement, problem, run.mistakes)

    def _go_on(self, statement: core.Statement, mistake: ModelMistake, mistakes: list[ModelMistake]) -> None:
        """Note a mistake, and look for more behind it. What the statement would assign fits anywhere."""
        mistakes.append(mistake)
        self.frame.names |= dict.fromkeys(core.assigned(statement), NOTHING)
        if isinstance(statement, core.Return):
            self.returns.append((self.context.path, NOTHING, self.frame.names))
            self._end()
        elif isinstance(statement, core.If):
            self._either(self._unknown(), lambda: self.block(statement.then), lambda: self.block(statement.otherwise))
        elif isinstance(statement, core.For | core.While):
            self.loops.append(Loop())
            self._either(self._unknown(), lambda: self._turn(statement.body), lambda: None)
            self.loops.pop()

    def _unknown(self) -> Expr:
        """A condition of which nothing is known."""
        return self.terms.cell(-next(BOXES) - 3, 0, 1, Kind.BOOL)

    def _asks_parameter(self, node: core.Expression) -> bool:
        return any(isinstance(one, core.Attribute) and one.name in self.run.model.parameters for one in core.walk(node))

    def _decide(self, node: core.If, rest: Block) -> bool:
        """Execute an ``if``. Where one side of it leaves, the rest of the block belongs to the other: then True."""
        condition = self.run.condition(node.condition, self.frame)
        if condition.is_const and self.run.mistakes is not None and self._asks_parameter(node.condition):
            condition = self._unknown()  # other parameters may switch the other side on
        if condition.is_const:
            self.block(node.then if condition.data else node.otherwise)
            return False
        absorbed = []

        def side(body: Block, other: Block) -> None:
            self.block(body)
            if self.context.path is not self.terms.false and _leaves(other):
                absorbed.append(True)
                self.block(rest)

        self._either(condition, lambda: side(node.then, node.otherwise), lambda: side(node.otherwise, node.then))
        return bool(absorbed)

    def _either(self, condition: Expr, then: Callable[[], None], otherwise: Callable[[], None]) -> None:
        """Execute both sides of a decision, and merge the local names."""
        frame, before = self.frame, self.frame.names
        live: list[Names] = []

        def side(execute: Callable[[], None]) -> None:
            frame.names = dict(before)
            execute()
            live.extend([] if self.context.path is self.terms.false else [frame.names])

        self.context.branch(condition, lambda: side(then), lambda: side(otherwise))
        frame.names = merged(self.run, condition, *live) if len(live) == 2 else live[0] if live else before

    def _evaluate(self, node: core.Evaluate) -> None:
        self.run.evaluate(node.value, self.frame)

    def _assign(self, node: core.Assign) -> None:
        self.run.assign(node.target, self.run.keep(node.value, self.frame), node, self.frame)

    def _update(self, node: core.Update) -> None:
        assignments.update(self.run, node, self.frame)

    def _delete(self, node: core.Delete) -> None:
        run, frame, target = self.run, self.frame, node.target
        base = run.evaluate(target.base, frame)
        is_slice = isinstance(target, core.Slice)
        where = subscripts.bounds_of(run, target, frame) if is_slice else subscripts.key_of(run, base, target, frame)  # type: ignore[arg-type]
        run.each_object(base, lambda one: subscripts.delete(run, one, where, target), node)

    def _return(self, node: core.Return) -> None:
        value = self.run.keep(node.value, self.frame)
        self.returns.append((self.context.path, value, self.frame.names))
        self._end()

    def _end(self) -> None:
        """The function goes no further on this path."""
        self.ended += 1
        self.context.path = self.terms.false

    def _assert(self, node: core.Assert) -> None:
        holds = self.run.condition(node.condition, self.frame)
        self.context.check(holds, "an assertion fails", node.position, is_assertion=True)

    def _fail(self, node: core.Fail) -> None:
        self.context.check(self.terms.false, node.problem, node.position)
        self._end()

    def _break(self, node: core.Break) -> None:
        self._leave(self.loops[-1].broken)

    def _continue(self, node: core.Continue) -> None:
        self._leave(self.loops[-1].continued)

    def _leave(self, ways: Ways) -> None:
        """Leave the block; what follows it goes on from here, too."""
        ways.append((self.context.path, self.frame.names))
        self.context.path = self.terms.false

    def _rejoin(self, ways: Ways, whole: Expr | None) -> None:
        """Go on with the paths that have left the block, too. ``whole``: the path that all make, if it is known."""
        context, terms, frame = self.context, self.terms, self.frame
        for path, names in ways:
            frame.names = names if context.path is terms.false else merged(self.run, path, names, frame.names)
            context.path = terms.or_(context.path, path)
        if ways and whole is not None:
            context.path = whole

    def _loop(self, turns: Callable[[], None], otherwise: Block) -> None:
        start, ended, loop = self.context.path, self.ended, Loop()
        self.loops.append(loop)
        try:
            turns()
        finally:
            self.loops.pop()
        left = len(self.loops[-1].broken) + len(self.loops[-1].continued) if self.loops else 0
        self.block(otherwise)
        has_left = self.loops and left != len(self.loops[-1].broken) + len(self.loops[-1].continued)
        self._rejoin(loop.broken, start if self.ended == ended and not has_left else None)

    def _turn(self, body: Block) -> None:
        loop = self.loops[-1]
        start, ended = self.context.path, self.ended + len(loop.broken)
        self.block(body)
        self._rejoin(loop.continued, start if self.ended + len(loop.broken) == ended else None)
        loop.continued.clear()

    def _for(self, node: core.For) -> None:
        run, frame, context, terms = self.run, self.frame, self.context, self.terms
        collection = run.evaluate(node.over, frame)
        is_lazy = isinstance(collection, Stream) or is_iterator(collection)
        watch = (
            None
            if is_ordered(run, run.rvalue(collection, node) if isinstance(collection, Cases) else collection, node)
            else Turns(run, node, frame)
        )

        def body(item: Any) -> None:
            with nullcontext() if watch is None else watch.turn():
                run.assign(node.target, item, node, frame)
                self._turn(node.body)

        def turn(item: Any, present: Expr) -> None:
            keep_going()
            before = frame.names
            self._either(present, lambda: body(item), lambda: None)
            if is_lazy and context.path is not terms.false and not present.is_const:
                frame.names = merged(run, present, frame.names, before)  # a generator is on the path already

        def turns() -> None:
            in_order = visit(run, collection, node.over, turn, lambda: terms.bool(context.path is not terms.false))
            if watch is None:
                demand_order(run, in_order, node.over)
            else:
                watch.finish()

        self._loop(turns, node.otherwise)

    def _while(self, node: core.While) -> None:
        """Each turn is executed inside of the one before, so that the bounds of numbers show when the loop must end."""
        context, frame, false = self.context, self.frame, self.terms.false
        loops = self.run.nested_loops

        def turns() -> None:
            entered: list[tuple[Fork, Names]] = []
            survivors = Survivors()
            for done in range(MOST_WHILE_TURNS + 1):
                keep_going()
                frame.start = context.path
                condition = false if context.path is false else self.run.condition(node.condition, frame)
                if condition is false:
                    break
                if not condition.is_const:
                    if not survivors.remain(condition) and done:  # as in a loop that empties a set or a queue
                        break
                    entered.append((context.fork(condition), frame.names))
                frame.names = dict(frame.names)
                if done == MOST_WHILE_TURNS:
                    context.check(false, TOO_MANY_TURNS, node.position)
                else:
                    loops.enter(done + 1)  # how many turns there will be is not known
                    try:
                        loops.turn(node)
                        self._turn(node.body)
                    finally:
                        loops.leave()
            for fork, names in reversed(entered):
                goes_on = context.path is not false
                context.join(fork, lambda: None)
                frame.names = merged(self.run, fork.condition, frame.names, names) if goes_on else names

        self._loop(turns, node.otherwise)


_STATEMENTS: dict[type[core.Statement], Callable[[Executor, Any], None]] = {
    core.Assign: Executor._assign,
    core.Update: Executor._update,
    core.Delete: Executor._delete,
    core.Evaluate: Executor._evaluate,
    core.For: Executor._for,
    core.While: Executor._while,
    core.Break: Executor._break,
    core.Continue: Executor._continue,
    core.Return: Executor._return,
    core.Assert: Executor._assert,
    core.Fail: Executor._fail,
}


def _leaves(body: Block) -> bool:
    """Whether a block surely ends with a return or the like (so that what follows it belongs to the other side)."""
    last = body[-1] if body else None
    if isinstance(last, core.Return | core.Break | core.Continue):
        return True
    return isinstance(last, core.If) and _leaves(last.then) and _leaves(last.otherwise)
