"""Warnings about actor code that never runs: coroutines that are not awaited, and misspelled handlers."""

from __future__ import annotations

import difflib
import inspect
import linecache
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
    for cls in filter(behavior.has_handlers, dict.fromkeys(classes)):
        if cls in timed and cls.on_timeout is Actor.on_timeout:
            problem = f"{cls.__name__} sets a timer but has no on_timeout, so the timer has no effect"
            yield ModelWarning("missing handler", problem, "write def on_timeout(self, timer)", class_position(cls))
        else:
            yield from _misspellings(cls)


def _misspellings(cls: type[Actor]) -> Iterator[ModelWarning]:
    """Warn of each method that nearly has the name of a missing hook, if the source mentions it only once."""
    for name, function in inspect.getmembers(cls, inspect.isfunction):
        for hook in difflib.get_close_matches(name, _HOOKS, n=1, cutoff=0.8):
            is_missing = getattr(cls, hook) is getattr(Actor, hook) and not hasattr(Actor, name)
            source = "".join(linecache.getlines(function.__code__.co_filename))
            if is_missing and not vars(function) and len(re.findall(rf"\b{name}\b", source)) == 1:
                problem = f"nothing calls {cls.__name__}.{name}"
                remedy = f"did you mean {hook} instead of {name}?"
                yield ModelWarning("missing handler", problem, remedy, position_of(function))
