"""``restart_timer``, as the interpreter runs it. The compiler has its own, which shares the checks."""

from collections.abc import Callable
from typing import Any

from conclave.base.errors import ModelMistake
from conclave.language.classes.bound_rules import RuleParameter
from conclave.language.classes.marks import RULE_MARK, mark_value
from conclave.language.data.values import to_plain
from conclave.language.diagnostics.source_positions import mistake_here
from conclave.language.timeouts.clock import RESTARTED, timer_keys
from conclave.language.timeouts.durations import with_entry
from conclave.language.timeouts.timing import timing_of

Refusal = Callable[[str, str], ModelMistake]
"""Makes the mistake for a problem and its remedy."""


def restart_timer(timeout: Callable[..., Any], /, *keys: Any) -> None:
    """Start the timer of a ``@timeout(after=...)`` anew, as a heartbeat does: ``restart_timer(self.stand, i)``.

    timeout: the method, which you do not call.
    keys: a value for each parameter of the timeout that is not drawn. A timer that does not run stays stopped.

    Example, in a model::

        @timeout(i=Node, after=150)
        def step_down(self, i):
            when(self.leads[i])
            self.leads[i] = False

        @timeout(i=Node, after=(100, 200))
        def renew(self, i):
            when(self.leads[i])
            restart_timer(self.step_down, i)
    """
    model: Any = getattr(timeout, "__self__", None)
    names, parameters = restarted_timeouts(model, getattr(timeout, "__func__", None), len(keys), mistake_here)
    values = [to_plain(parameter.type, key) for parameter, key in zip(parameters, keys, strict=True)]

    state = model._state
    # early_timeouts=any ignores durations, and so has no timers.
    for timer in filter(None, (timing_of(model).timers.get((name, *values)) for name in names)):
        state[timer.timeout.waited] = with_entry(state[timer.timeout.waited], timer.indices, 0)
        if timer.duration is None:
            state[timer.timeout.kept] = with_entry(state[timer.timeout.kept], timer.indices, RESTARTED)


def restarted_timeouts(model: Any, function: Any, count: int, refuse: Refusal) -> tuple[list[str], list[RuleParameter]]:
    """Return the names and the keys of the timeouts with this function. ``count`` is the number of keys in the call.

    In an upgrade, each version has its own, and the step may restart the timer of a node that runs another.
    """
    release = getattr(type(model), "__release__", "")
    rules = [rule for rule in getattr(model, "rules", ()) if function and rule.function is not None]
    own = (rule for rule in rules if function is (rule.handler if release else rule.function))
    rule = min(own, key=lambda rule: rule.release != release, default=None)
    mark = None if rule is None else getattr(rule.function, RULE_MARK, None) or mark_value(type(model), rule.method)
    if rule is None or mark is None or not mark.is_timeout:
        given = f"{function.__name__}, which" if function else "something that"
        remedy = "name a method with @timeout(after=...), and do not call it: restart_timer(self.stand, i)"
        raise refuse(f"restart_timer is given {given} is no timeout", remedy)

    if mark.after is None:
        raise refuse(f"{rule.method} has no duration, so it cannot start anew", "give it one: @timeout(..., after=150)")
    keys = [rule.parameters[k] for k in timer_keys(rule)]
    if count != len(keys):
        arguments = ", ".join([f"self.{rule.method}", *(key.name for key in keys)])
        remedy = f"write restart_timer({arguments})"
        if mark.is_random and 0 < count < len(keys):
            name = keys[-1].name
            remedy += f"; or, to draw {name} instead of having a timer for each value, declare {name}=Uniform(...)"
        raise refuse(f"this does not name one timer of {rule.method}", remedy)
    namesakes = (one for one in rules if one.release and one.function.__name__ == rule.function.__name__)
    others = (one.method for one in namesakes if [one.parameters[k] for k in timer_keys(one)] == keys)
    return [*dict.fromkeys([rule.method, *others])], keys
