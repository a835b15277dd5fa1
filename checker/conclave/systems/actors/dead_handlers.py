"""Rejects actor code that never runs: coroutines that are not awaited, and handlers that are misspelled or missing."""

import ast
import inspect
import sys
from collections.abc import Iterator
from types import FunctionType

from conclave.base.errors import ModelMistake
from conclave.base.syntax import statements_in
from conclave.language.classes.marks import MARK_KINDS
from conclave.language.diagnostics.misspellings import differs_in_style, intended_method, mentioned_in_file
from conclave.language.diagnostics.source_positions import class_position, position_of
from conclave.systems.actors.actor import Actor, overrides
from conclave.systems.actors.line_tracer import user_functions
from conclave.systems.actors.local import Behavior
from conclave.systems.actors.predicates import PREDICATES

_HOOKS = ("on_start", "on_restart", "on_message", "on_timeout", "on_request", *PREDICATES)


def dead_code_in_steps(behavior: Behavior) -> Iterator[ModelMistake]:
    """Yield an error for each coroutine that a step has dropped, and for each timer that nothing handles."""
    for qualified, position in behavior.dropped_coroutines.items():
        name = qualified.rpartition(".")[2]
        remedy = "write await, which works only in run and in what run awaits"
        if not hasattr(Actor, name):
            remedy += f"; if {name} does not wait, write def, not async def"
        problem = f"the coroutine {name} is never awaited, so it does not run"
        yield ModelMistake(problem, remedy, position or behavior.shared.position_of_name(name))

    classes = behavior.config.classes
    timers = ((local.me, timer) for local in behavior.states.values() for timer in local.timers)
    timed = {classes[me] for me, timer in timers if not isinstance(timer, behavior.runtime_timers)}
    for cls in filter(behavior.has_handlers, dict.fromkeys(classes)):
        if cls in timed and not overrides(cls, "on_timeout"):
            problem = f"{cls.__name__} sets a timer but has no on_timeout, so the timer has no effect"
            yield ModelMistake(problem, "write def on_timeout(self, timer), or set no timer", class_position(cls))


def dead_methods(cls: type[Actor]) -> Iterator[ModelMistake]:
    """Yield an error for each method that is meant as a hook or a property, but has another name or indentation."""
    own = {base: functions for base in cls.__mro__ if (functions := user_functions(base))}
    files = {function.__code__.co_filename for functions in own.values() for function in functions}
    mentioned = {name for file in files for name in mentioned_in_file(file)}
    hooks = {name: getattr(Actor, name) for name in _HOOKS if not overrides(cls, name)}

    for base, functions in own.items():
        inherited = {name: member for parent in base.__mro__[:0:-1] for name, member in vars(parent).items()}
        replaceable = {name: member for name, member in inherited.items() if name not in vars(base)}
        for function in functions:
            name = function.__name__
            is_plain = vars(base).get(name) is function and not vars(function)
            if not is_plain or name in inherited or name in mentioned or _may_be_dispatched(name, mentioned):
                continue
            meant = next((hook for hook in hooks if differs_in_style(name, hook)), None)
            if meant := meant or intended_method(name, function, hooks, replaceable):
                remedy = f"write {meant} instead of {name}; if it is something else, give it a less similar name"
                yield ModelMistake(f"nothing calls {base.__name__}.{name}", remedy, position_of(function))

        namespace = getattr(sys.modules.get(base.__module__), "__dict__", {})
        for name, function in list(namespace.items()):
            is_meant = inspect.isfunction(function) and (name in (*hooks, "run") or _is_marked(function))
            if is_meant and name not in mentioned and _is_stray(function, base):
                problem = f"{name} is not indented as a method of {base.__name__}, so the actor does not have it"
                yield ModelMistake(problem, "indent it like the other methods", position_of(function))


def _may_be_dispatched(name: str, mentioned: set[object]) -> bool:
    """Return whether code may compute the name, as in ``getattr(self, f"on_{kind}")`` for the kind ``"restarted"``."""
    prefix, _, rest = name.partition("_")
    words = {word.lower().replace("_", "") for word in mentioned if isinstance(word, str)}
    return "getattr" in mentioned and prefix in words and rest.lower().replace("_", "") in words


def _is_marked(function: object) -> bool:
    return any(hasattr(function, mark) for mark in MARK_KINDS)


def _is_stray(function: FunctionType, cls: type) -> bool:
    """Return whether a function of a module stands between a class and the next one, and is written like a method."""
    code = function.__code__
    if not _is_marked(function) and code.co_varnames[:1] != ("self",):
        return False
    classes = (node for node in statements_in(code.co_filename) if isinstance(node, ast.ClassDef))
    above = [(node.lineno, node.name) for node in classes if node.lineno < code.co_firstlineno and not node.col_offset]
    return bool(above) and max(above)[1] == cls.__name__ and getattr(cls, code.co_name, None) is not function
