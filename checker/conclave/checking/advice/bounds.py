"""Suggests ``within`` for a bound that is written as a guard."""

import ast
import linecache
from collections.abc import Iterator
from traceback import walk_tb
from types import FrameType, TracebackType

from conclave.base.errors import Disabled
from conclave.checking.advice.claims import PROGRESS
from conclave.checking.advice.suggestion import Price, Suggestion
from conclave.language.diagnostics.source_positions import (
    SHIPPED_DIRS,
    is_checker_file,
    is_environment_file,
)
from conclave.language.model import Model
from conclave.language.rules import RuleKind
from conclave.semantics.frontend.source import covers_line
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.results.verdict import Outcome, Run, Verdict
from conclave.semantics.traces.trace import Trace


def declare_bound(result: Run, verdict: Verdict, trace: Trace) -> Iterator[Suggestion]:
    """Find a step that is disabled in the last state only by a guard such as ``term < max_term``."""
    if verdict.property not in PROGRESS or verdict.outcome is not Outcome.VIOLATED:
        return
    model = trace.model
    state = trace.states[-1]
    interpreter = Interpreter(model, keeps_frames=True)
    for step in interpreter.steps(state, [rule for rule in model.rules if rule.kind is not RuleKind.FAULT]):
        obstacle = interpreter.obstacle(state, step)
        if type(obstacle) is not Disabled:
            continue
        frame, line = _user_frame(obstacle.__traceback__)
        if frame is not None and (bound := _only_false_bound(model, frame, line)):
            text = (
                f"in the end, {step.rule} is disabled only by {bound} (line {line}). If that is a bound of the model "
                f"and not a part of the algorithm, move it out of when(...) into within({bound}); that stops checking "
                "what follows when the bound is reached"
            )
            yield Suggestion(text, price=Price.ASSUMPTION)
            return


def _user_frame(traceback: TracebackType | None) -> tuple[FrameType | None, int]:
    """Return the innermost frame outside the checker and its line, if that is the user's code."""
    for frame, line in reversed([*walk_tb(traceback)]):
        file = frame.f_code.co_filename
        if is_checker_file(file):
            continue
        if is_environment_file(file) or file.startswith(SHIPPED_DIRS):
            return None, line
        return frame, line
    return None, 0


def _only_false_bound(model: Model, frame: FrameType, line: int) -> str:
    """Return the guard's only false conjunct if it compares a number that the method increases with a constant."""
    try:
        tree = ast.parse("".join(linecache.getlines(frame.f_code.co_filename, frame.f_globals)))
        method = [n for n in ast.walk(tree) if isinstance(n, ast.FunctionDef) and covers_line(n, line)][-1]
        calls = (n for n in ast.walk(method) if isinstance(n, ast.Call) and ast.unparse(n.func) == "when")
        guard = next(call for call in calls if covers_line(call, line)).args[0]
        if isinstance(guard, ast.BoolOp) and isinstance(guard.op, ast.And):
            terms = guard.values
        else:
            terms = [guard]
        [failing] = [part for part in terms if not _is_true(part, frame)]
    except (SyntaxError, IndexError, StopIteration, ValueError):  # no source, or several false conjuncts
        return ""

    match failing:
        case ast.Compare(number, [ast.Lt() | ast.LtE() | ast.NotEq()], [limit]) | ast.Compare(
            limit, [ast.Gt() | ast.GtE()], [number]
        ):
            counted = ast.unparse(number.left if isinstance(number, ast.BinOp) else number)
            sums = [n.left for n in ast.walk(method) if isinstance(n, ast.BinOp) and isinstance(n.op, ast.Add)]
            sums += [n.target for n in ast.walk(method) if isinstance(n, ast.AugAssign)]
            reads = {node.attr for node in ast.walk(limit) if isinstance(node, ast.Attribute)}
            if counted in map(ast.unparse, sums) and not reads & model.variables.keys():
                return ast.unparse(failing)
    return ""


def _is_true(conjunct: ast.expr, frame: FrameType) -> bool:
    try:
        return bool(eval(ast.unparse(conjunct), {**frame.f_globals, **frame.f_locals}))
    except Exception as error:  # the model's own code, which may rely on short-circuit evaluation
        raise ValueError("the conjunct has no value") from error
