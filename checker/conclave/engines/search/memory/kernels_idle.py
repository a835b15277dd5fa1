"""The successor function that receives *idle* messages only on the way to another step, and stores no state between.

A message is idle if receiving it in this state changes nothing, except that it may send obsolete messages. A request
that a node refuses is an example. It is not obsolete, since the answer may be another after the node's next step.

Receiving an idle message commutes with any step after which it is still idle, unless that step waits for it. So a run
can put it off, and every state of the model is a stored one, less some idle messages at the heads of its links. A
transition takes such messages first if:

* its step receives the message behind them;
* its step is a tick or a stall, for which all other links must be empty;
* the last of them is not idle after its step. Then there is a transition with them, and one without.

This needs ``latency=0``, and at most one slow link. To take single steps from a state is always right. That is done at
the horizon, before a model error, and where a run may end, so that all such states are stored.
"""

from __future__ import annotations

from conclave.engines.search.memory.kernels_query import copy_words
from conclave.semantics.native.kernels.kernel_language import Word, export, kernel
from conclave.semantics.native.kernels.kernel_machine import call_check, call_step, trailing_zeros
from conclave.semantics.native.kernels.structs import (
    AT_HORIZON,
    LENGTH_SHIFT,
    WAITS_FOR_LINKS,
    Expansion,
)

_WAITS_FOR_NOTHING = -100
"""In place of a role: all steps that need no idle message to be received."""
_NO_LINK = -1
_SEVERAL_LINKS = -2


@export
def step_past_idle(work: Expansion) -> int:
    """Write the successors of a state and their labels. Return their number, or -1 on a model error."""
    copy_words(work.state, work.start, work.words)
    idle = 0
    for link in range(work.links):
        survey = call_check(work.surveys[link], work.start, 0)
        length = int(survey >> LENGTH_SHIFT)
        work.lengths[link] = length
        work.idle[link] = trailing_zeros(survey | Word(1 << length))
        idle += work.idle[link]

    work.count = 0
    work.goes_on = 0
    work.awaited = _NO_LINK
    if idle > 0 and add_all_steps(work) and work.goes_on != 0:
        return work.count
    return call_step(work.step, work.state, work.out, int(work.labels), 0, work.kinds)


@kernel
def add_all_steps(work: Expansion) -> bool:
    """This and the other kernels that add successors return False if the state needs single steps."""
    if not add_steps(work, _WAITS_FOR_NOTHING):
        return False

    for link in range(work.links):
        if work.idle[link] > 0 and work.idle[link] < work.lengths[link]:
            copy_words(work.state, work.start, work.words)
            receive_idle(work, work.start, link, work.idle[link])
            if not add_steps(work, link):
                return False
    return work.awaited == _SEVERAL_LINKS or add_ticks_and_stalls(work)


@kernel
def add_ticks_and_stalls(work: Expansion) -> bool:
    drain_links(work, _NO_LINK)
    if not add_steps(work, WAITS_FOR_LINKS):
        return False

    # A link may stall at an idle message, too.
    for link in range(work.links):
        is_last = work.awaited == _NO_LINK or work.awaited == link
        if work.may_stall != 0 and work.idle[link] > 0 and is_last:
            drain_links(work, link)
            for _ in range(work.idle[link]):
                if not add_steps(work, WAITS_FOR_LINKS):
                    return False
                receive_idle(work, work.start, link, 1)
    return True


@kernel
def drain_links(work: Expansion, spared: int) -> None:
    copy_words(work.state, work.start, work.words)
    for link in range(work.links):
        if link != spared:
            receive_idle(work, work.start, link, work.idle[link])


@kernel
def receive_idle(work: Expansion, state: int, link: int, count: int) -> None:
    for _ in range(count):
        call_check(work.pops[link], state, 0)


@kernel
def add_steps(work: Expansion, wanted: int) -> bool:
    """Add the steps from ``work.start`` that have the ``wanted`` role."""
    count = call_step(work.step, work.start, work.steps, int(work.step_labels), 0, work.kinds)
    for k in range(count):
        label = work.step_labels[k]
        role = work.roles[label]
        if role == AT_HORIZON:
            return False
        waits = role == WAITS_FOR_LINKS or (role >= 0 and work.idle[max(role, 0)] > 0)
        if wanted != (role if waits else _WAITS_FOR_NOTHING):
            continue

        if not add_successor(work, work.steps + 8 * work.words * k, label):
            return False
        if role != WAITS_FOR_LINKS and not add_variants(work, role):
            return False
        work.goes_on |= work.is_driving[label]
        if role >= 0 and work.lengths[max(role, 0)] > 0 and work.awaited != role:
            work.awaited = role if work.awaited == _NO_LINK else _SEVERAL_LINKS
    return count >= 0


@kernel
def add_variants(work: Expansion, role: int) -> bool:
    """Copy the last successor for each choice of messages that were idle only before its step."""
    size = 8 * work.words
    first = work.count - 1
    for link in range(work.links):
        if link == role or work.idle[link] == 0:
            continue
        has_effect = call_check(work.surveys[link], work.out + size * first, 0)
        end = work.count
        for place in range(work.idle[link]):
            if has_effect >> Word(place) & 1 == 0:
                continue
            for k in range(first, end):
                if not add_successor(work, work.out + size * k, work.labels[first]):
                    return False
                receive_idle(work, work.out + size * (work.count - 1), link, place + 1)
    return True


@kernel
def add_successor(work: Expansion, state: int, label: int) -> bool:
    if work.count == work.fanout:
        return False
    copy_words(state, work.out + 8 * work.words * work.count, work.words)
    work.labels[work.count] = label
    work.count += 1
    return True
