"""Shortens a live run by leaving steps out, as in delta debugging.

A program cannot skip its heartbeats: time passes only when nothing is due. So the rest of a run is followed
loosely, and the urgent steps that it lacks are filled in. Steps vanish with the fault or the time that caused them.
"""

from collections.abc import Callable, Sequence

from conclave.base.shrinking import shrink_by_halving
from conclave.systems.programs.live.run import Choice, LiveRun
from conclave.systems.programs.live.swarm import take_any_urgent


def shrink(choices: Sequence[Choice], name: str, new_run: Callable[[], LiveRun], budget: int) -> list[Choice]:
    """Return a run that violates the property ``name`` and is no longer than the given one, within ``budget`` steps."""

    def without(best: list[Choice], first: int, end: int) -> list[Choice] | None:
        nonlocal budget
        if budget < len(best):
            return None
        run = new_run()
        _follow_loosely(run, best[:first] + best[end:], name, max_length=len(best) - 1)
        budget -= len(run.steps) + 1
        return run.choices[: run.violations[name]] if name in run.violations else None

    return shrink_by_halving(list(choices), without, len)


def _follow_loosely(run: LiveRun, choices: Sequence[Choice], name: str, max_length: int) -> None:
    def goes_on() -> bool:
        return len(run.steps) < max_length and name not in run.violations and not run.is_over

    def catch_up() -> None:
        while goes_on() and take_any_urgent(run):
            pass

    for choice in choices:
        is_tick = choice.rule == run.rules.tick.name
        if is_tick:
            catch_up()
        if not goes_on():
            break
        if is_tick:
            run.pass_time(choice.values[0])
        else:
            run.follow(choice)

    catch_up()
    if name not in run.violations:
        run.end()
