"""What it takes to follow a path of saturated states with the real numbers."""

from collections.abc import Callable, Sequence

from conclave.engines.search.search import NoConcreteRun
from conclave.language.model import Model, State
from conclave.language.steps import Argument, Step
from conclave.language.timeouts.clock import indices_of
from conclave.language.timeouts.durations import entry
from conclave.semantics.interpreter.gaps import Gaps
from conclave.semantics.transitions.system import LabelBlock, TransitionSystem

_MAX_ROUNDS = 40
"""A gap may have to open, or an obsolete message to leave, before the rounds of a loop are alike."""


def step_in(model: Model, state: State, system: TransitionSystem, block: LabelBlock, code: int = 0) -> Step | None:
    """Return the step with the message that ``state`` has for it, if any. A bag's label has its saturated ``code``."""
    rule = system.rules[block.rule]
    if block.message is None or rule.network is None:
        return Step(rule.name, block.arguments if block.message is None else block.with_message(code))

    place = (list(model.variables).index(rule.network), *indices_of(block.arguments[1::-1]))
    messages = entry(state, place)
    if block.queue is None and system.gaps is not None:
        saturated = entry(system.gaps.saturated(state), place)
        wanted = block.message[1].unpack(code)
        messages = [real for real, image in zip(messages, saturated, strict=True) if image == wanted]
    if not messages:
        return None
    message = Argument(block.message[0], model.networks[rule.network].carries, messages[0])
    return Step(rule.name, (*block.arguments[:2], message, *block.arguments[2:]))


def endless_rounds(gaps: Gaps, states: Sequence[State], follow_loop: Callable[[], None]) -> tuple[int, int]:
    """Repeat a loop, which appends to the ``states`` of a run. Return the span of the steps that repeat forever."""
    starts = [len(states) - 1]
    for _ in range(_MAX_ROUNDS):
        follow_loop()
        starts.append(len(states) - 1)
        for rounds in range(1, (len(starts) + 1) // 2):
            first, second, end = starts[-1 - 2 * rounds :: rounds]
            is_as_long = second - first == end - second
            if is_as_long and gaps.repeats_forever(states[first : second + 1], states[second:]):
                return first, second
    raise NoConcreteRun("the loop does not repeat with the real numbers")
