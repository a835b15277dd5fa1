"""The lines of the author's code that a configuration runs. Comparing it says nothing about a change in the others."""

from collections.abc import Iterable
from contextlib import suppress

from conclave.base.stack import call_on_large_stack
from conclave.base.tracing import traced_lines
from conclave.engines.search.exploration import Exploration
from conclave.language.diagnostics.source_positions import is_checker_file
from conclave.language.timeouts.timing import TooManyTicks
from conclave.language.timeouts.waits import control_copy, without_fine_ticks
from conclave.regression.comparing.miter import CompiledVersion
from conclave.semantics.frontend import core
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.request import Request
from conclave.semantics.traces.author_code import AuthorCode
from conclave.semantics.transitions.execution_log import ExecutionLog, ReachedCall
from conclave.semantics.transitions.expr import Terms

Line = tuple[str, int]
"""A file, and the number of a line in it."""


def reached_lines(exploration: Exploration) -> frozenset[Line] | None:
    """Return the lines that the steps of a complete search have run, or None if they are not known."""
    if not Traits.of(exploration.model).has_compiled_steps:
        return AuthorCode.of(exploration.model).reached_lines()
    samples = exploration.compiled.samples(exploration.search.remote_records())
    return _lines(node for sample in samples for node, _ in sample.branches if node is not None)


def covered_lines(request: Request, reached: frozenset[Line] | None = None) -> frozenset[Line] | None:
    """Return the lines that a comparison has covered, or None if they are not known.

    reached: those of a search. Without one, a proof has covered all that the parameters do not switch off.
    """
    model = request.model
    if not Traits.of(model).has_compiled_steps:
        return reached

    def compiled() -> CompiledVersion:
        with suppress(TooManyTicks):
            return CompiledVersion(without_fine_ticks(model), Terms(), request.properties)
        return CompiledVersion(control_copy(model), Terms(), request.properties)

    # Python itself runs what depends on no variable, such as the method that returns a formula.
    with traced_lines(lambda frame: not is_checker_file(frame.f_code.co_filename)) as traced:
        version = call_on_large_stack(compiled)

    of_steps = _nodes(execution.log for execution in version.system.executions)
    of_properties = _nodes(predicate.log for predicate in version.predicates.values())
    steps = _lines(of_steps)
    if reached is not None:  # no transition shows a guard that is false
        steps &= reached | _lines(node for node in of_steps if _is_guard(node))
    return steps | _lines(of_properties) | {(code.co_filename, line) for code, line in traced}


def _nodes(logs: Iterable[ExecutionLog]) -> list[core.Node]:
    pending = list(logs)
    known = set(map(id, pending))
    nodes = []
    while pending:
        for entry in pending.pop():
            if entry.path.is_const and not entry.path.data:
                continue
            if not isinstance(entry, ReachedCall):
                nodes.append(entry.node)
            elif id(entry.log) not in known:
                known.add(id(entry.log))
                pending.append(entry.log)
    return nodes


def _lines(nodes: Iterable[core.Node]) -> frozenset[Line]:
    return frozenset((node.at.file, node.position.line) for node in nodes)


def _is_guard(node: core.Node) -> bool:
    call = node.value if isinstance(node, core.Evaluate) else node
    return isinstance(call, core.Builtin) and call.name in ("when", "within")
