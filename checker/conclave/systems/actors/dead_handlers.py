"""Warnings about actor code that never runs: coroutines that are not awaited, and misspelled handlers."""

from __future__ import annotations

import difflib
import inspect
import re
from collections.abc import Iterator

from conclave.language.diagnostics.source_positions import class_position, position_of
from conclave.language.diagnostics.warnings import ModelWarning
from conclave.systems.actors.actor import Actor
from conclave.systems.actors.local import Behavior
from conclave.systems.actors.predicates import PREDICATES

_HOOKS = ("on_start", "on_restart", "on_message", "on_timeout", *PREDICATES)


def handler_warnings(behavior: Behavior) -> Iterator[ModelWarning]:
    """Yield a warning for each dropped coroutine, and for each handler that is missing or misspelled."""
    for qualified, position in behavior.dropped_coroutines.items():
        name = qualified.rpartition(".")[2]
        remedy = "write await, which works only in run and in what run awaits"
        if not hasattr(Actor, name):
            remedy += f"; if {name} does not wait, write def, not async def"
        problem = f"the coroutine {name} is never awaited, so it does not run"
        yield ModelWarning("never awaited", problem, remedy, position or behavior.shared.position_of_name(name))

    classes = behavior.config.classes
    timers = ((local.me, timer) for local in behavior.states.values() for timer in local.timers)
    timed = {classes[me] for me, timer in timers if not isinstance(timer, behavior.runtime_timers)}
    for cls in dict.fromkeys(classes):
        for hook in (hook for hook in _HOOKS if getattr(cls, hook) is getattr(Actor, hook)):
            is_needed = hook == "on_timeout" and cls in timed
            # A handler that is needed and missing makes a less similar name suspect.
            similar = _misspelling(cls, hook, 0.6 if is_needed else 0.8)
            if similar:
                remedy = f"did you mean {hook} instead of {similar}?"
                position = position_of(getattr(cls, similar))
            elif is_needed:
                remedy = "write def on_timeout(self, timer)"
                position = class_position(cls)
            else:
                continue

            if is_needed:
                problem = f"{cls.__name__} sets a timer but has no on_timeout, so the timer has no effect"
            else:
                problem = f"nothing calls {cls.__name__}.{similar}"
            yield ModelWarning("missing handler", problem, remedy, position)


def _misspelling(cls: type[Actor], hook: str, cutoff: float) -> str:
    """Return a method with a name like that of a hook, if the source mentions it only in its definition."""
    methods = [name for name in dir(cls) if not hasattr(Actor, name) and inspect.isfunction(getattr(cls, name))]
    for name in difflib.get_close_matches(hook, methods, 3, cutoff):
        function = getattr(cls, name)
        is_closest = difflib.get_close_matches(name, _HOOKS, 1, 0) == [hook]
        try:
            source = "".join(inspect.findsource(function)[0])
        except OSError:
            continue
        if is_closest and not vars(function) and len(re.findall(rf"\b{name}\b", source)) == 1:
            return name
    return ""
