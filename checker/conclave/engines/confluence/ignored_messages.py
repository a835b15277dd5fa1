"""Proves which messages are *obsolete*: their receiver ignores them, and will ignore them whatever happens until then.

Examples are a message of an old term, and a vote for a node that has won. A search that drops them from every link
saves all orders in which they arrive, and all histories that they record on a slow link. The condition is the greatest
set of pairs of a local state and a message in which receiving changes nothing, and which no step and no shift of
counters leaves. It assumes nothing about reachable states, so it is as valid for the representative of an orbit.

This is for FIFO links in a model with durations that never inspects them. Only time can then notice such a message:

* *Each run of the model has a reduced run* with the same other steps at the same times. If the link stalls at a dropped
  message, the reduced run stalls when the next one is due, if ever, and may end that stall whenever the model's run
  receives. The head of a stalled link is kept, since the stall would end with it.
* *Each reduced run is a run of the model* in which every obsolete message is received as soon as it is at the head.
  ``engines/search/restored_runs.py`` puts these steps back.
* *Fairness.* A link may never be empty, although all its messages are dropped. So messages share the fairness of the
  tick, and a graph is used only if each of its cycles has one. Other steps are enabled alike in both runs, so no fair
  run is lost. With endless stalls, strong fairness or rival handlers, such a cycle can be unfair to a message. The
  interpreter then rejects the counterexample, and all states are searched.
* *The time without a leader* does not count during a stall. That of the reduced run lies within that of the model's
  run, provided that the receiver refuses no message. A condition therefore demands that, too.
* *The horizon.* A dropped message does not hold back the lowest counter, so the search covers all runs within the
  spread, but may miss that one reaches it.

The same diagrams tell which messages are *idle*; ``engines/search/memory/kernels_idle.py`` has their argument.
"""

from collections.abc import Generator, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import reduce
from operator import or_, xor

from oxidd.bcdd import BCDDFunction as Bdd

from conclave.base.thresholds import threshold
from conclave.base.work import DIAGRAM_NODE, VISITED_NODE, spend
from conclave.engines.bdd.diagrams import AND
from conclave.engines.bdd.encoding import links_of
from conclave.engines.confluence.abstract_steps import Abstraction, AbstractStep
from conclave.engines.confluence.orders import for_all_gaps
from conclave.engines.confluence.variables import SECOND, Preimage, Variables, is_large
from conclave.language.classes.bound_rules import Expiry
from conclave.language.data.types import Type
from conclave.language.rules import FairnessGroup, Pace
from conclave.language.timeouts.clock import LEADERLESS_TICKS
from conclave.language.timeouts.parameters import SLOW_LINKS
from conclave.language.timeouts.timing import Timing
from conclave.semantics.interpreter.clocked_steps import ends_of
from conclave.semantics.interpreter.horizon import HORIZONS
from conclave.semantics.native.kernels.structs import LENGTH_SHIFT
from conclave.semantics.transitions.system import Condition, IgnoredMessages, Instance, TransitionSystem

_MAX_LISTED_MESSAGES = 1024
"""Of a larger type, every code counts as a message. That can cost a reduction, and listing it would cost time."""

_Move = tuple[Bdd, Preimage]
_SourcedStep = tuple[int | None, AbstractStep]
"""A step with the link from which it receives."""


def only_handlers_see_messages(system: TransitionSystem, clock: Timing) -> bool:
    """Return whether all links are FIFO, without a capacity or faults of single messages, and deliver in time."""
    networks = system.model.networks.values()
    if system.inspected_networks or not all(links.is_open and links.keeps_order for links in networks):
        return False
    if any(links.timestamps for links in networks):  # these would have to be dropped with their messages
        return False
    if system.model.parameters[SLOW_LINKS] and _share_stalls(system):
        return False
    rules = (system.rules[instance.rule] for instance in system.instances)
    handlers = (rule for rule in rules if rule.network is not None)
    # With fairness for each node, an ignored message would excuse the node from its other steps.
    is_timely = all(clock.must_be_received(rule) and rule.per is not FairnessGroup.NODE for rule in handlers)
    return is_timely and bool(links_of(system)) and not any(links.last_sent for links in networks)


def _share_stalls(system: TransitionSystem) -> bool:
    """Return whether two links have the same ends. An ignored message on one of them could hold up the other."""
    ends = []
    for link in links_of(system):
        network = system.cells[link].variable
        place = system.places[network][1].index(link)
        ends.append(ends_of(system.model, network, divmod(place, system.model.networks[network].node.size)))
    return len({*ends}) < len(ends)


def find_ignored(
    system: TransitionSystem, clock: Timing, memory: int, wants_idle: bool
) -> Iterator[IgnoredMessages | None]:
    """Yield the conditions of each link, and None wherever the proof can pause.

    Raises ``Unsupported``, and ``MemoryError`` for too large BDDs.
    """
    proof = MessageProof(system, [*without_deadlines(system, clock)], memory)
    yield from proof.translate_steps()
    obsolete = {}
    for link in links_of(system):
        obsolete[link] = yield from proof.obsolete(link)
    has_idle = wants_idle and _can_put_off(system, clock)

    def as_data(condition: Bdd) -> Condition | None:
        return proof.variables.decisions(condition) if condition.satisfiable() else None

    for link in obsolete:
        network = system.cells[link].variable
        timed = clock.links[network]
        place = system.places[network][1].index(link)
        stall, *ages = (system.places[name][1][place] for name in (timed.stall, *timed.older))
        idle = as_data(proof.idle(link, obsolete)) if has_idle else None
        yield IgnoredMessages(link, as_data(obsolete[link]), idle, stall, tuple(ages))


def _can_put_off(system: TransitionSystem, clock: Timing) -> bool:
    model = system.model
    is_short = all(links.capacity < LENGTH_SHIFT for links in model.networks.values())
    return is_short and clock.latency == 0 and model.parameters[SLOW_LINKS] in (0, 1)


class MessageProof:
    """The steps as BDDs. The message in question has the variables of its link's head, wherever it is."""

    def __init__(self, system: TransitionSystem, instances: Sequence[Instance], memory: int) -> None:
        self._system = system
        self._instances = instances
        self.variables = Variables(system, self._instances, memory)
        self._abstraction = Abstraction(self.variables, open_links=())
        self._steps: list[_SourcedStep] = []
        self._shifts: list[AbstractStep] = []
        self._is_message = {link: self._valid_codes(link) for link in self.variables.links}
        self._projections: dict[tuple[AbstractStep, frozenset[int], Bdd], _Move] = {}
        """The links of one receiver mostly have the same local cells."""
        self._may_project = True

    def translate_steps(self) -> Iterator[None]:
        system = self._system
        for step in self._instances:
            self._steps.append((system.block_of(step.label).queue, self._abstraction.step(step)))
            yield None
        if system.normalizer is not None:
            self._shifts += self._abstraction.shifts(system.normalizer())

    def obsolete(self, link: int) -> Generator[None, None, Bdd]:
        variables = self.variables
        variables.begin_task()
        handlers = self._handlers(link)
        is_accepted = reduce(or_, (step.succeeds | step.fails for step in handlers), self._is_cut_off(link))

        local = self._local_cells(link)
        local_bits = [bit for cell in local for bit in variables.of(cell)]
        is_possible = self._is_message[link] & variables.links[link].has_head
        in_range = variables.conjunction(map(self._abstraction.is_in_range, local))
        steps: list[_Move] = []
        for move in self._moves(link, local, in_range, self._steps):
            steps += [move] if move else []
            yield None

        hidden = variables.all_but(local_bits)
        refuses = (is_possible & ~is_accepted).exists(hidden)
        shifts = [(shift.succeeds, variables.assignment(shift.scalars)) for shift in self._shifts]
        accepts_all = yield from self._greatest_stable(in_range & ~refuses, [*steps, *shifts], hidden)

        hidden = variables.all_but([*local_bits, *variables.of(link)])
        is_ignored = accepts_all & self._changes_nothing(link, {}, hidden)
        shifts = [self._shift_with_message(shift, link) for shift in self._shifts]
        while True:
            obsolete = is_ignored = yield from self._greatest_stable(is_ignored, [*steps, *shifts], hidden)
            if self._system.gaps:
                for numbers in self._system.gaps.classes:
                    is_valid = in_range & self._is_message[link]
                    is_ignored = for_all_gaps(self._abstraction, numbers, is_ignored, {*local, link}, is_valid)
            if is_ignored == obsolete:
                return obsolete

    def _greatest_stable(self, states: Bdd, moves: Sequence[_Move], hidden: Bdd) -> Generator[None, None, Bdd]:
        """Like ``Variables.greatest_stable``, with a pause after each move.

        The ``states`` read no hidden variable, so they can stay out of the product, which they would square.
        """
        while True:
            previous = states
            for is_possible, effect in moves:
                self.variables.check_effort(states, is_possible)
                spend(VISITED_NODE, states.node_count() + is_possible.node_count())
                states &= ~is_possible.apply_exists(AND, ~effect(states), hidden)
                yield None
            if states == previous:
                return states

    def idle(self, link: int, obsolete: Mapping[int, Bdd]) -> Bdd:
        variables = self.variables
        variables.begin_task()
        if any(self._replaces_messages(link, source, step) for source, step in self._steps):
            return variables.false
        scalars = variables.bits.keys() - variables.links.keys()
        hidden = variables.all_but(bit for cell in (*scalars, link) for bit in variables.of(cell))
        return self._changes_nothing(link, obsolete, hidden)

    def _replaces_messages(self, link: int, source: int | None, step: AbstractStep) -> bool:
        """The length of a link has to show which of its idle messages are left after a step."""
        effect = step.links.get(link)
        return effect is not None and bool(effect.appends) and (source == link or effect.clears.satisfiable())

    def _valid_codes(self, link: int) -> Bdd:
        variables = self.variables
        carried: Type = self._system.model.networks[self._system.cells[link].variable].carries
        if not carried.is_numbered or carried.size > threshold(_MAX_LISTED_MESSAGES, low=16):
            return variables.true

        bits = variables.of(link)
        codes = (carried.pack(carried.at(k)) for k in range(carried.size))
        cubes = ((bit if code >> k & 1 else ~bit for k, bit in enumerate(bits)) for code in codes)
        return reduce(or_, map(variables.conjunction, cubes))

    def _handlers(self, link: int) -> list[AbstractStep]:
        return [step for source, step in self._steps if source == link]

    def _local_cells(self, link: int) -> set[int]:
        touched = {cell for step in self._handlers(link) for cell in step.reads | step.writes}
        return touched & self.variables.bits.keys() - self.variables.links.keys()

    def _is_cut_off(self, link: int) -> Bdd:
        conditions = (step.condition for step in self._system.cut_off if step.block.queue == link)
        return reduce(or_, map(self._abstraction.truth, conditions), self.variables.false)

    def _changes_nothing(self, link: int, harmless: Mapping[int, Bdd], hidden: Bdd) -> Bdd:
        """Return where some handler takes the message, and none does more than to send ``harmless`` ones."""
        variables = self.variables
        is_taken = variables.false
        has_effect = self._is_cut_off(link)
        for step in self._handlers(link):
            changes = [variables.true if step.frozen else variables.false]
            for cell, bits in step.scalars.items():
                changes += map(xor, bits, variables.of(cell))
            for cell, effect in step.links.items():
                changes.append(effect.clears)
                for is_sent, bits in effect.appends:
                    changes.append(is_sent & ~variables.assignment({cell: bits})(harmless.get(cell, variables.false)))
            is_taken |= step.succeeds
            has_effect |= step.fails | step.succeeds & reduce(or_, changes)

        matters = variables.links[link].has_head & (has_effect | ~is_taken)
        return self._is_message[link] & ~matters.exists(hidden)

    def _moves(
        self, link: int, local: set[int], in_range: Bdd, steps: Sequence[_SourcedStep]
    ) -> Iterator[_Move | None]:
        """Yield what the steps that leave the message in transit do to the ``local`` cells, and None for a pause."""
        variables = self.variables
        # A step that receives from this link takes another message.
        aside = variables.assignment({link: variables.of(link, SECOND)})
        for source, step in steps:
            written = local & step.scalars.keys()
            if not written:
                continue
            states = step.succeeds & ~step.fails & in_range
            if source is not None:
                states &= self._is_message[source]
            if link in step.links:
                states &= ~step.links[link].clears

            pairs = (zip(variables.bits[cell], step.scalars[cell], strict=True) for cell in written)
            values = {bit: value for cell in pairs for bit, value in cell}
            if (move := self._projected(step, local, values, states)) is None:
                states = aside(states)
                for bit, value in values.items():
                    values[bit] = aside(value)
                    spend(DIAGRAM_NODE, value.node_count())  # the renamed nodes may exist already
                    variables.check_effort()
                    yield None
                move = states, variables.preimage(values, states)
            is_possible, effect = move
            yield is_possible & effect(in_range), effect

    def _projected(self, step: AbstractStep, local: set[int], values: Mapping[int, Bdd], states: Bdd) -> _Move | None:
        """Return a complex step as a move of the ``local`` cells alone, so that no fixpoint carries its message."""
        key = step, frozenset(local), states
        if key not in self._projections and self._may_project and any(map(is_large, values.values())):
            variables = self.variables
            move = None
            with suppress(MemoryError):
                move = variables.projected(values, states, [bit for cell in local for bit in variables.of(cell)])
            variables.begin_task()
            if move is None:
                self._may_project = False
            else:
                self._projections[key] = move
        return self._projections.get(key)

    def _shift_with_message(self, shift: AbstractStep, link: int) -> _Move:
        if link not in shift.links:
            return shift.succeeds, self.variables.assignment(shift.scalars)
        is_possible, bits = shift.links[link].appends[0]
        return shift.succeeds & is_possible, self.variables.assignment({**shift.scalars, link: bits})


def without_deadlines(system: TransitionSystem, clock: Timing) -> Iterator[Instance]:
    """Yield the steps as if time could always pass, since its guard reads the whole state.

    The ages of messages and the stalls are left out. So is the count for ``leader_within``, which any step may reset:
    the next one does so, too.
    """
    ignored = {LEADERLESS_TICKS, *(name for links in clock.links.values() for name in links.variables)}
    is_control = system.deadlines is not None
    if is_control:  # these read wide durations, and change only with another variable or with the mark of their timer
        ignored |= {name for timeout in clock.timeouts.values() for name in (timeout.kept, timeout.recent)}
        ignored |= {timeout.postponed for timeout in clock.timeouts.values()}
    for instance in system.instances:
        rule = system.rules[instance.rule]
        is_twin = is_control and rule.expiry is Expiry.TOGETHER
        if is_twin or rule in HORIZONS or clock.stalled_by(rule) or clock.released_by(rule):
            continue
        updates = {
            cell: new for cell, new in instance.own_updates.items() if system.cells[cell].variable not in ignored
        }
        step = replace(instance, updates=updates, raw_updates=None)
        yield replace(step, guard=system.terms.true, checks=()) if rule.timing is Pace.TICK else step
