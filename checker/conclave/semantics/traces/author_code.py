"""``AuthorCode``: the code of a subject as its author wrote it, for reports that show or execute its lines."""

from collections.abc import Callable
from contextlib import AbstractContextManager, nullcontext
from types import FunctionType
from typing import Any, ClassVar

from conclave.language.classes.bytecode import is_overridden
from conclave.language.classes.referenced_names import hook_names, is_users, reachable, user_functions
from conclave.language.diagnostics.source_positions import is_author_file
from conclave.language.model import Model
from conclave.language.properties import Property
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.interpreter.subject import SubjectInterface
from conclave.semantics.traces.trace import Trace, TraceStep


class AuthorCode(SubjectInterface):
    can_explain_assertions: ClassVar[bool] = True
    """Whether the test of an assertion can be evaluated apart from its step."""

    def source_classes(self) -> list[type]:
        """Return the classes whose methods a report shows."""
        return [type(self.model)]

    def is_traced(self, base: type) -> bool:
        """Return whether the lines of a step are also looked for in this base of a source class."""
        return base not in Model.__mro__

    def checked_functions(self) -> list[tuple[type, FunctionType]]:
        """Return the author's functions that steps and properties may call, each with the class that it serves."""
        cls = type(self.model)
        hooks = hook_names(base for base in cls.__mro__ if not is_users(base)) - {"check_parameters"}
        _, called = reachable(cls, [*cls.rule_names, *cls.invariant_names, *cls.temporal_names, *hooks])
        own = (f for f in user_functions(cls) if is_author_file(f.__code__.co_filename))  # not those of an upgrade
        return [(cls, f) for f in own if f in called and not is_overridden(cls, f)]

    def reached_lines(self) -> frozenset[tuple[str, int]] | None:
        """Return the lines that the searches so far have run in Python, or None if these are not traced."""
        return None

    def source_function(self, function: Callable[..., Any]) -> Callable[..., Any]:
        """Return the function of a property as its author wrote it."""
        return function

    def prepared_step(self, step: TraceStep) -> AbstractContextManager[Callable[[], object]]:
        """Return a context with a function that executes the author's code of one step again."""
        interpreter = Interpreter(self.model)
        return nullcontext(lambda: interpreter.perform(step.before, step.step))

    def prepared_property(self, prop: Property, trace: Trace) -> AbstractContextManager[Callable[[], object]]:
        """Return a context with a function that executes the author's code of a state property at the end of a run."""
        return nullcontext(lambda: Interpreter(self.model).evaluate(prop.function, trace.states[-1]))
