"""Symbolic execution of statements and functions. Calls are inlined and loops are unrolled.

``execute_function`` binds the arguments and runs an ``Executor`` over the body. Both sides of an ``if`` are executed,
and their local variables merged. A ``return``, ``break`` or ``continue`` saves the current path condition with the
local variables, and sets it to false; the saved paths are merged where control resumes. A ``for`` loop runs its body
for each possible element, under the condition that the element is present. A ``while`` loop is unrolled until no
state can continue, or up to its size, beyond which it fails.

If the evaluator collects mistakes, execution goes on after each one, and its result serves only to find more.
"""

from collections.abc import Callable, Sequence
from contextlib import nullcontext
from dataclasses import dataclass, field
from functools import partial
from typing import Any

from conclave.base.deadline import check_deadlines
from conclave.base.errors import Disabled, ModelMistake, Position
from conclave.base.stack import deep_stack
from conclave.language.data.loop_sizes import (
    MAX_WHILE_ITERATIONS,
    TOO_FEW_UNROLLED,
    TOO_MANY_ITERATIONS,
    loop_size_name,
)
from conclave.language.data.types import BoolType
from conclave.semantics.compiler import assignments, subscripts
from conclave.semantics.compiler.context import Fork
from conclave.semantics.compiler.evaluator import Evaluator
from conclave.semantics.compiler.iteration import has_python_order, is_ordered, visit
from conclave.semantics.compiler.kinds import has_type, is_iterator, is_none
from conclave.semantics.compiler.local_variables import Jumps, Names, merge_names
from conclave.semantics.compiler.loop_limits import RunningStates
from conclave.semantics.compiler.sequences import require_order
from conclave.semantics.compiler.symbolic_values import (
    BOX_NUMBERS,
    NONE,
    NOTHING,
    Aggregate,
    Cases,
    Closure,
    Frame,
    Stream,
    Value,
)
from conclave.semantics.compiler.truth_tests import NO_RESULT, check_result, forgets_return, is_predicate
from conclave.semantics.frontend import core
from conclave.semantics.frontend.binding import bind, default_of
from conclave.semantics.frontend.core import Block
from conclave.semantics.frontend.lowering import lower
from conclave.semantics.transitions.expr import Expr, Sort, TooLarge


@dataclass
class LoopJumps:
    """The pending ``break`` and ``continue`` paths of a loop."""

    broken: Jumps = field(default_factory=list)
    continued: Jumps = field(default_factory=list)


def execute_function(
    evaluator: Evaluator,
    callee: Any,
    arguments: Sequence[Any],
    keywords: dict[str, Any],
    position: Position | None,
    statements: int | None = None,
) -> Any:
    """Inline a Python function or a ``Closure`` at the call site ``position``, and return its result.

    ``statements``: if given, the function returns after so many statements of its body.
    """
    is_inner = isinstance(callee, Closure)
    function = callee.function if is_inner else lower(callee)
    if function.refusals and evaluator.mistakes is None:
        raise function.refusals[0]
    if any(frame.function is function for frame in evaluator.call_stack):
        remedy = "recursion is not part of the language: use a loop, with a list of what is left to do"
        raise ModelMistake(f"{function.name} calls itself, directly or through others", remedy, position)

    def default(name: str) -> Any:
        return callee.defaults[name] if is_inner else evaluator.from_python(default_of(function, name), function)

    names = bind(function, arguments, keywords, position, default, lambda rest: Aggregate(tuple(rest)))
    frame = Frame(function, names, evaluator.context.path, callee.enclosing if is_inner else None)
    evaluator.call_stack.append(frame)
    try:
        writes = evaluator.context.result.writes
        with nullcontext() if len(evaluator.call_stack) > 1 else deep_stack():
            result = Executor(evaluator, frame).result(function.body[:statements])

        if evaluator.mistakes is not None and function.refusals:
            return NOTHING  # the result is unknown, and must not cause further mistakes
        if not has_type(result, BoolType) and is_predicate(evaluator, callee):
            check_result(evaluator, function, result)
        did_nothing = is_none(result) and writes == evaluator.context.result.writes
        return NO_RESULT if did_nothing and forgets_return(function) else result
    except RecursionError:
        if len(evaluator.call_stack) > 1:
            raise
        problem = f"{function.name} is nested too deeply: it goes through hundreds of calls, or of ifs that return"
        raise ModelMistake(problem, "look values up in a dict or a tuple, or write a loop", function.position) from None
    finally:
        evaluator.call_stack.pop()


class Executor:
    def __init__(self, evaluator: Evaluator, frame: Frame) -> None:
        self.evaluator = evaluator
        self.frame = frame
        self.context = evaluator.context
        self.terms = evaluator.terms
        self.loops: list[LoopJumps] = []
        self.returns: list[tuple[Expr, Any, Names]] = []
        self.ended = 0
        """The number of paths that have ended in this function, by a return or a failure."""

    def result(self, body: Block) -> Any:
        """Execute the body, and merge the values returned on all paths."""
        context = self.context
        frame = self.frame
        path = context.path

        self.block(body)
        # A path that reaches the end of the body returns None.
        if context.path is not self.terms.false:
            self.returns.append((context.path, NONE, frame.names))
        context.path = path

        if not self.returns:
            return NOTHING if self.ended else NONE
        _, result, frame.names = self.returns[-1]
        for condition, value, names in reversed(self.returns[:-1]):
            result = self.evaluator.choose(condition, value, result)
            if frame.is_captured and not isinstance(result, Value):
                frame.names = merge_names(self.evaluator, condition, names, frame.names)
        return result

    def block(self, statements: Block) -> None:
        context = self.context
        evaluator = self.evaluator
        for k, statement in enumerate(statements):
            if context.path is self.terms.false:
                return
            path = context.path
            base = context.base
            self.frame.start = context.path
            context.reach(statement)
            try:
                if type(statement) is not core.If:
                    _STATEMENTS[type(statement)](self, statement)
                elif self._if(statement, statements[k + 1 :]):
                    return
            except (TooLarge, ModelMistake, Disabled) as problem:
                if isinstance(problem, TooLarge):
                    problem = statement.refuse("a number here may pass 2^62", "bound it: give variables smaller ranges")

                if evaluator.mistakes is None:
                    raise problem from None
                context.path = path
                context.base = base
                # Mistakes are being collected, so the statements after this one must stay reachable.
                context.result.enabled = self.terms.true
                if isinstance(problem, ModelMistake):
                    self._recover(statement, problem, evaluator.mistakes)

    def _recover(self, statement: core.Statement, mistake: ModelMistake, mistakes: list[ModelMistake]) -> None:
        """Record a mistake and continue, to find more. Names that the statement assigns become ``NOTHING``."""
        mistakes.append(mistake)
        self.frame.names |= dict.fromkeys(core.assigned(statement), NOTHING)
        if isinstance(statement, core.Return):
            self.returns.append((self.context.path, NOTHING, self.frame.names))
            self._end_path()
        elif isinstance(statement, core.If):
            then = partial(self.block, statement.then)
            otherwise = partial(self.block, statement.otherwise)
            self._branch(self._fresh_condition(), then, otherwise)
        elif isinstance(statement, core.For | core.While):
            self.loops.append(LoopJumps())
            self._branch(self._fresh_condition(), lambda: self._iterate(statement.body), lambda: None)
            self.loops.pop()

    def _fresh_condition(self) -> Expr:
        return self.terms.cell(-next(BOX_NUMBERS) - 3, 0, 1, Sort.BOOL)

    def _reads_parameter(self, node: core.Expression) -> bool:
        parameters = self.evaluator.model.parameters
        return any(isinstance(child, core.Attribute) and child.name in parameters for child in core.walk(node))

    def _if(self, node: core.If, rest: Block) -> bool:
        """Execute an ``if``. When one side jumps away, execute ``rest`` inside the other side and return True."""
        condition = self.evaluator.condition(node.condition, self.frame)
        if condition.is_const and self.evaluator.mistakes is not None and self._reads_parameter(node.condition):
            condition = self._fresh_condition()  # other parameter values may take the other side
        if condition.is_const:
            self.block(node.then if condition.data else node.otherwise)
            return False

        absorbed = []

        def side(body: Block, opposite: Block) -> None:
            self.block(body)
            if self.context.path is not self.terms.false and _always_jumps(opposite):
                absorbed.append(True)
                self.block(rest)

        self._branch(condition, lambda: side(node.then, node.otherwise), lambda: side(node.otherwise, node.then))
        return bool(absorbed)

    def _branch(self, condition: Expr, then: Callable[[], None], otherwise: Callable[[], None]) -> None:
        frame = self.frame
        before = self.frame.names
        live: list[Names] = []

        def side(execute: Callable[[], None]) -> None:
            frame.names = dict(before)
            execute()
            if self.context.path is not self.terms.false:
                live.append(frame.names)

        self.context.branch(condition, lambda: side(then), lambda: side(otherwise))
        if len(live) == 2:
            frame.names = merge_names(self.evaluator, condition, *live)
        elif live:
            frame.names = live[0]
        else:
            frame.names = before

    def _assign(self, node: core.Assign) -> None:
        evaluator = self.evaluator
        evaluator.assign(node.target, evaluator.eval_object(node.value, self.frame), node, self.frame)

    def _delete(self, node: core.Delete) -> None:
        evaluator = self.evaluator
        frame = self.frame
        target = node.target
        base = evaluator.evaluate(target.base, frame)

        subscript: Any
        if isinstance(target, core.Slice):
            subscript = subscripts.bounds_of(evaluator, target, frame)
        else:
            subscript = subscripts.key_of(evaluator, base, target, frame)
        evaluator.map_objects(base, lambda case: subscripts.delete(evaluator, case, subscript, target), node)

    def _return(self, node: core.Return) -> None:
        value = self.evaluator.eval_object(node.value, self.frame)
        self.returns.append((self.context.path, value, self.frame.names))
        self._end_path()

    def _end_path(self) -> None:
        self.ended += 1
        self.context.path = self.terms.false

    def _assert(self, node: core.Assert) -> None:
        holds = self.evaluator.condition(node.condition, self.frame)
        self.context.check(holds, "an assertion fails", node.position, is_assertion=True)

    def _fail(self, node: core.Fail) -> None:
        self.context.check(self.terms.false, node.problem, node.position)
        self._end_path()

    def _jump(self, jumps: Jumps) -> None:
        """End the current path, to be resumed by ``_rejoin``."""
        jumps.append((self.context.path, self.frame.names))
        self.context.path = self.terms.false

    def _rejoin(self, jumps: Jumps, union: Expr | None) -> None:
        """Merge ``jumps`` into the current path. ``union`` is the combined path condition, if it is known."""
        context = self.context
        terms = self.terms
        frame = self.frame
        for path, names in jumps:
            is_first = context.path is terms.false
            frame.names = names if is_first else merge_names(self.evaluator, path, names, frame.names)
            context.path = terms.or_(context.path, path)
        if jumps and union is not None:
            context.path = union

    def _loop(self, unroll: Callable[[], None], otherwise: Block) -> None:
        start = self.context.path
        ended = self.ended
        loop = LoopJumps()
        self.loops.append(loop)
        try:
            unroll()
        finally:
            self.loops.pop()

        # A break or continue in the else block belongs to the enclosing loop.
        outer_jumps = self._pending_jumps()
        self.block(otherwise)

        # If no path has ended or jumped out, those that remain add up to the one that entered, which is simpler.
        all_paths_remain = self.ended == ended and self._pending_jumps() == outer_jumps
        self._rejoin(loop.broken, start if all_paths_remain else None)

    def _pending_jumps(self) -> int:
        """Return the number of paths that wait to rejoin the innermost loop."""
        if not self.loops:
            return 0
        return len(self.loops[-1].broken) + len(self.loops[-1].continued)

    def _iterate(self, body: Block) -> None:
        loop = self.loops[-1]
        start = self.context.path
        ended = self.ended + len(loop.broken)
        self.block(body)
        self._rejoin(loop.continued, start if self.ended + len(loop.broken) == ended else None)
        loop.continued.clear()

    def _for(self, node: core.For) -> None:
        evaluator = self.evaluator
        frame = self.frame
        context = self.context
        terms = self.terms

        collection = evaluator.evaluate(node.over, frame)
        is_lazy = isinstance(collection, Stream) or is_iterator(collection)
        content = evaluator.rvalue(collection, node) if isinstance(collection, Cases) else collection
        order_check = None
        if not is_ordered(evaluator, content, node):
            from conclave.semantics.compiler.set_order import OrderCheck

            order_check = OrderCheck(evaluator, node, frame, has_python_order(evaluator, content, node))

        def body(item: Any) -> None:
            with nullcontext() if order_check is None else order_check.iteration():
                evaluator.assign(node.target, item, node, frame)
                self._iterate(node.body)

        def body_alone(item: Any) -> tuple[Jumps, bool]:
            executor = Executor(evaluator, frame)
            executor.loops.append(LoopJumps())
            evaluator.assign(node.target, item, node, frame)
            executor.block(node.body)
            return executor.loops[0].broken, bool(executor.returns)

        def iterate(item: Any, present: Expr) -> None:
            check_deadlines()
            before = frame.names
            self._branch(present, lambda: body(item), lambda: None)
            if is_lazy and context.path is not terms.false and not present.is_const:
                # A generator has already put this in the path condition.
                frame.names = merge_names(evaluator, present, frame.names, before)

        def unroll() -> None:
            try:
                in_order = visit(
                    evaluator, collection, node.over, iterate, lambda: terms.bool(context.path is not terms.false)
                )
            except Disabled:
                if order_check is not None:
                    order_check.confirm_disabled(collection, body_alone)
                raise
            if order_check is None:
                require_order(in_order, node.over)
            else:
                order_check.finish(collection, body_alone)

        self._loop(unroll, node.otherwise)
        if order_check is not None:
            order_check.leave()

    def _while(self, node: core.While) -> None:
        """Nest each iteration inside the previous one, so that interval bounds show when the loop must end."""
        context = self.context
        frame = self.frame
        false = self.terms.false
        loops = self.evaluator.loop_limits
        size = loops.while_sizes.get(loop_size_name(node.position.file, node.position.line), MAX_WHILE_ITERATIONS)
        problem = TOO_MANY_ITERATIONS if size == MAX_WHILE_ITERATIONS else TOO_FEW_UNROLLED

        def unroll() -> None:
            entered: list[tuple[Fork, Names]] = []
            survivors = RunningStates()
            for done in range(size + 1):
                check_deadlines()
                frame.start = context.path
                condition = false if context.path is false else self.evaluator.condition(node.condition, frame)
                if condition is false:
                    break
                if not condition.is_const:
                    if not survivors.remain(condition) and done:  # as in a loop that empties a set or a queue
                        break
                    entered.append((context.fork(condition), frame.names))

                frame.names = dict(frame.names)
                if done == size:
                    context.check(false, problem, node.position)
                else:
                    loops.enter(done + 1)  # the total number of iterations is unknown
                    try:
                        loops.count_iteration(node)
                        self._iterate(node.body)
                    finally:
                        loops.leave()

            for fork, names in reversed(entered):
                is_reachable = context.path is not false
                context.join(fork, lambda: None)
                if is_reachable:
                    frame.names = merge_names(self.evaluator, fork.condition, frame.names, names)
                else:
                    frame.names = names

        self._loop(unroll, node.otherwise)


_STATEMENTS: dict[type[core.Statement], Callable[[Executor, Any], None]] = {
    core.Assign: Executor._assign,
    core.Update: lambda self, node: assignments.update(self.evaluator, node, self.frame),
    core.Delete: Executor._delete,
    core.Evaluate: lambda self, node: self.evaluator.evaluate(node.value, self.frame),
    core.For: Executor._for,
    core.While: Executor._while,
    core.Break: lambda self, node: self._jump(self.loops[-1].broken),
    core.Continue: lambda self, node: self._jump(self.loops[-1].continued),
    core.Return: Executor._return,
    core.Assert: Executor._assert,
    core.Fail: Executor._fail,
}


def _always_jumps(body: Block) -> bool:
    """Return whether every path through a block ends in ``return``, ``break`` or ``continue``."""
    last = body[-1] if body else None
    if isinstance(last, core.Return | core.Break | core.Continue):
        return True
    return isinstance(last, core.If) and _always_jumps(last.then) and _always_jumps(last.otherwise)
