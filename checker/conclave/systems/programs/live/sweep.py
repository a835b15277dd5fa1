"""Puts one fault at each place of a plain run, for each duration that matters, and waits for a leader after it.

Random runs rarely hit the one line at which a pause breaks a lease, so the sweep is systematic. Start with
``Sweep.runs``. A survey takes a run without faults, and collects its places (``places.py``). Each later run repeats it
up to one place, strikes, lets the fault last, ends it, and watches what follows. A fault lasts first until another node
leads, then just beyond the durations that the programs wait for or compare with. Conflicts between an expiry and a
request (``expiry_conflicts.py``) are run in both orders. ``coverage`` says what was tried, for the verdict.
"""

import math
from collections import defaultdict
from collections.abc import Callable, Hashable, Iterable, Iterator
from functools import partial

from conclave.base.numerals import plural
from conclave.language.rules import RuleKind
from conclave.language.steps import Step
from conclave.semantics.results.scope_text import has_budget
from conclave.systems.actors.process import MAX_EFFECTS
from conclave.systems.programs import departures
from conclave.systems.programs.live.behavior import DEVIATION, SPARING
from conclave.systems.programs.live.expiry_conflicts import ExpiryConflict, ExpiryConflicts
from conclave.systems.programs.live.places import CHOICE, WITHIN_STEPS, Place, Survey, with_seed
from conclave.systems.programs.live.run import Choice, LiveRun
from conclave.systems.programs.live.swarm import idle, is_recovery, seeded
from conclave.systems.programs.machine.network import RETRANSMISSION_INTERVAL
from conclave.systems.programs.process import GARBAGE_SAMPLING
from conclave.systems.programs.world import World

Drive = Callable[[LiveRun], None]

_UNTIL_SUCCESSOR = -1
"""In place of a duration: the fault ends as another node takes over, so that what the old leader had begun meets it."""
_MAX_DURATIONS = 5
_PLAIN_STEPS = 100
"""After so many steps of waiting, choices are random. First options may tie forever, or poll without any backoff."""
_SURVEY_STEPS = 600
_WAITING_STEPS = 2500
"""The limit for the duration of a fault, and for the wait for a leader."""
_LEASE_STEPS = 15_000
"""The limit for the first pause of a leader. It outlasts a lease of five minutes that is polled every 0.1 s."""
_AFTERMATH_STEPS = 150
_PATIENCE = 10
"""A run has stalled if it has no leader for this many times the longest duration."""
_RETRANSMITTING = SPARING + 2
"""With this seed, a timeout wakes the newest thread that is due. If that has a lost segment, it repeats the segment."""
_LAST_OPTIONS = DEVIATION - 1
"""With this seed, a random timeout is the longest of its range."""
_REPEATED = ("delay", "gain_tick", "miss_tick")
"""These faults take one tick, and their budget is their duration."""
_RESTARTABLE = ("crash", "sigterm")
_TITLES = {
    CHOICE: "another choice",
    "cut_from_party": "a cut from an external process",
    "cut_link": "a cut link",
    "cut_named_links": "a cut of the named links",
    "duplicate": "a duplicated message",
    "gain_tick": "a fast clock",
    "link_fails": "a broken link",
    "lose": "a lost message",
    "lose_segment": "a lost segment",
    "miss_tick": "a slow clock",
    "named_links_fail": "a failure of the named links",
    "sigterm": "a SIGTERM",
    "slow_link": "a stall",
    "start_comes_late": "a late start",
    "suspect_wrongly": "a wrong suspicion",
}


class Sweep:
    """The runs of one sweep, and what they have covered.

    What is done stays done when the tick becomes finer: places are known by code, and durations in milliseconds.
    """

    def __init__(self, world: World, max_length: int) -> None:
        self._world = world
        self._max_length = max_length
        self._places: list[Place] = []
        self._durations: list[int] = []
        self._conflicts = ExpiryConflicts()
        self._done: set[tuple[Hashable, int]] = set()
        self._struck: defaultdict[str, set[Hashable]] = defaultdict(set)
        self._lasting: set[Hashable] = set()
        """The places whose fault has an end."""
        self._too_long: dict[str, int] = {}
        """For each fault, the shortest duration that has taken too many steps."""
        self._choices = 0
        """The number of choices in the step that was last struck."""
        self._timeout_seeds: dict[int, int] = {}
        """The processes whose timeouts must not choose at random, each with the seed to take."""
        self._is_staggered = False
        """Whether runs begin with the shortest random timeouts at node 0, and the longest at the other nodes."""
        self._expects_leader = True
        self._has_given_up = False
        self._is_time_stopped = False
        self.given_up: LiveRun | None = None
        """The last run that has waited for a leader in vain."""

    def runs(self) -> Iterator[Drive]:
        version = None
        while version != self._world.version:
            was_staggered = self._is_staggered
            yield self._survey
            if self._is_staggered != was_staggered:
                yield self._survey
            version = self._world.version
            for drive in self._open_runs():
                yield drive
                if version != self._world.version:  # the places may have other moments
                    break

    def _open_runs(self) -> Iterator[Drive]:
        yield from self._runs_of_conflicts()
        for place in self._places:
            yield from self._runs_at(place, _UNTIL_SUCCESSOR)

        # Some durations show only under a fault. Longer faults would show ever more, as those of a backoff.
        self._durations = self._durations or durations_of(self._world)
        for duration in (*self._durations[-1:], 0, *self._durations[:-1]):
            for place in self._places:
                is_worthwhile = duration or place.fault.startswith(_RESTARTABLE)
                if place.key in self._lasting and is_worthwhile and self._is_in_reach(place.fault, duration):
                    yield from self._runs_at(place, duration)

    def _runs_of_conflicts(self) -> Iterator[Drive]:
        while self._conflicts.untried:  # one conflict may lead to another
            conflict = self._conflicts.untried.popleft()
            yield partial(self._expire_first, conflict=conflict)
            yield partial(self._expire_last, conflict=conflict)

    def _is_in_reach(self, fault: str, duration: int) -> bool:
        return fault not in self._too_long or duration < self._too_long[fault]

    def _runs_at(self, place: Place, duration: int) -> Iterator[Drive]:
        if (place.key, duration) in self._done:
            return
        self._choices = 0
        yield partial(self._strike, place=place, duration=duration)

        *arming, step = place.choices
        for k in range(1, MAX_EFFECTS):
            # A step that has lost a segment does not ask about its later ones.
            if k >= self._choices + (place.fault == "lose_segment"):
                break
            later = place._replace(choices=(*arming, with_seed(step, WITHIN_STEPS[place.fault] + k)))
            yield partial(self._strike, place=later, duration=duration)
        self._done.add((place.key, duration))
        yield from self._runs_of_conflicts()

    def progress(self) -> str:
        """Return text such as "the sweep has reached 12 of 34 places"."""
        places = self._places
        reached = sum((place.key, _UNTIL_SUCCESSOR) in self._done for place in places)
        if reached < len(places):
            return f"the sweep has reached {reached} of {plural(len(places), 'place')}"
        return "the sweep has not tried all durations" if places else ""

    def coverage(self) -> str:
        """Return text such as "a pause at each of 34 places, for just over 1, 4 and 16 s"."""
        parts = []
        for fault, keys in self._struck.items():
            places = f"each of {plural(len(keys), 'place')}" if len(keys) > 1 else "1 place"
            text = f"{_title(fault)} at {places}"
            reached = [duration for duration in self._durations if self._is_in_reach(fault, duration)]
            if keys & self._lasting and reached:
                text += f", for just over {_listed(reached)}"
            if fault in self._too_long:
                text += f" (too many steps for {_listed(self._durations[len(reached) :])})"
            parts.append(text)
        if parts and self._is_time_stopped:
            parts.append(f"but no time passes in the first {_SURVEY_STEPS} steps: if a loop polls, add a sleep to it")
        return "; ".join(parts)

    # Single runs

    def _longest(self) -> int:
        """Return the ticks that are just beyond the longest duration."""
        return self._world.longest_duration().length // self._world.tick + 1

    def _survey(self, run: LiveRun) -> None:
        self._conflicts.forget_untried()
        survey = Survey(run)
        survey.look()
        while len(run.steps) < self._end_of_survey(run) and self._plain_step(run) and not run.is_over:
            if self._may_be_tied(run):
                self._is_staggered = True
                return
            survey.look()
            if not survey.faults:
                self._conflicts.look(run)
            if run.now - survey.last_news > 2 * self._longest() and run.first_leader is not None:
                break
        self._places = sorted(survey.places, key=lambda place: not place.strikes_leader)
        self._is_time_stopped = len(run.steps) >= _SURVEY_STEPS and not run.now

        self._await_leader(run)
        self._expects_leader = bool(run.leaders() or run.violations)
        if _is_quiescent(run):
            run.end()
            has_failed = any(run.queue.local(i).machine.exit_status for i in run.rules.model.Node)
            if run.first_leader is not None and not has_failed:  # programs that do a job and end owe no further leader
                self.given_up = None

    def _may_be_tied(self, run: LiveRun) -> bool:
        """With first options, all nodes draw the same timeout. Some elections never get over that."""
        is_leaderless = run.first_leader is None and len(run.steps) == _SURVEY_STEPS and not run.violations
        return is_leaderless and not self._is_staggered and departures.ENDS_OF_RANGES in self._world.assumptions

    def _end_of_survey(self, run: LiveRun) -> int:
        """The places of a leader matter most, and nodes that poll or tie take many steps to elect one."""
        if run.first_leader is not None:
            return max(_SURVEY_STEPS, run.first_leader + _AFTERMATH_STEPS)
        return _WAITING_STEPS if run.now and self._expects_leader else _SURVEY_STEPS

    def _strike(self, run: LiveRun, place: Place, duration: int) -> None:
        while len(run.steps) < place.moment and self._plain_step(run):
            pass
        leaders = set(run.leaders())
        if len(run.steps) + len(place.choices) > self._max_length or not all(map(run.follow, place.choices)):
            return
        if place.fault in WITHIN_STEPS:
            self._choices = len(run.queue.last_event.outcomes[0].options)
            if self._choices <= place.choices[-1].values[-1] - WITHIN_STEPS[place.fault]:  # there is no such choice
                return
        self._struck[place.fault].add(place.key)

        for _ in range(min(self._longest(), _AFTERMATH_STEPS) if place.fault in _REPEATED else 0):
            if place.fault == "delay" and not run.is_spent(run.rules.by_name[place.fault]):
                # A timeout that is due would end the delay.
                self._overtake(run, lambda step: place.victim in run.rules.link_of(step))
            if not self._goes_on(run) or not run.follow(place.choices[0]):
                break
        if place.fault == "sigterm":  # a restart has to wait for the end of the process
            self._wait(run, 2 * self._longest(), _SURVEY_STEPS, lambda: not run.queue.local(place.victim).is_running)
        if place.fault == "lose_segment":
            self._endure_loss(run, place, duration, leaders)
        elif ends := _ends_of_fault(run, place.fault):
            self._endure(run, place, duration, leaders)
            for step in ends:
                if self._goes_on(run) and run.take(step):
                    break

        self._wait(run, self._longest(), _AFTERMATH_STEPS)
        if self._expects_leader:
            self._await_leader(run)
        if _is_quiescent(run):
            run.end()

    def _expire_first(self, run: LiveRun, conflict: ExpiryConflict) -> None:
        """The request comes last, so that another client can take the lease in between."""
        if self._follow(run, [*conflict.prefix, conflict.timeout]):
            self._overtake(run, lambda step: run.rules.link_of(step) == (conflict.party, conflict.client))
            self._wait(run, self._longest(), _AFTERMATH_STEPS)

    def _expire_last(self, run: LiveRun, conflict: ExpiryConflict) -> None:
        """Each further request of that tick is another conflict."""
        if self._follow(run, conflict.prefix):
            self._overtake(run, lambda step: run.choice_of(step) == conflict.timeout)
            self._wait(run, self._longest(), _AFTERMATH_STEPS)

    def _follow(self, run: LiveRun, choices: Iterable[Choice]) -> bool:
        return all(self._goes_on(run) and run.follow(choice) for choice in choices)

    def _overtake(self, run: LiveRun, is_slow: Callable[[Step], bool]) -> None:
        """Take urgent steps until only slow ones are left."""
        for _ in range(_AFTERMATH_STEPS):
            if not self._goes_on(run):
                return
            self._conflicts.look(run)
            if not any(run.take(step) for step in run.urgent_steps() if not is_slow(step)):
                return

    def _endure_loss(self, run: LiveRun, place: Place, duration: int, leaders: set[int]) -> None:
        """No rule ends this fault. The victim's kernel chooses at its timeouts, and the first option is to hang."""
        try:
            self._timeout_seeds = {place.victim: 0}
            self._endure(run, place, duration, leaders)
            self._timeout_seeds = {place.victim: _RETRANSMITTING}
            self._wait(run, math.ceil(RETRANSMISSION_INTERVAL / self._world.tick), _AFTERMATH_STEPS)
        finally:
            self._timeout_seeds = {}

    def _endure(self, run: LiveRun, place: Place, duration: int, leaders: set[int]) -> None:
        self._lasting.add(place.key)
        if duration == _UNTIL_SUCCESSOR:
            if place.strikes_leader or not leaders:
                # A successor that polls takes many steps. One place is enough to show that a lease can run out.
                is_first = len(self._struck[place.fault]) == 1
                most = _LEASE_STEPS if place.fault == "pause" and place.strikes_leader else _WAITING_STEPS
                steps = most if is_first else _SURVEY_STEPS
                self._wait(run, 3 * self._longest(), steps, lambda: set(run.leaders()) - leaders)
        elif duration:
            beyond = 0 if place.fault == "lose_segment" else 1  # a retransmission comes in a later tick anyway
            if not self._wait(run, duration // self._world.tick + beyond, _WAITING_STEPS):
                self._too_long[place.fault] = duration

    def _await_leader(self, run: LiveRun) -> None:
        """One run that waits in vain is enough."""
        limit = run.rules.model._constants.leader_within or 0
        if run.open_gap is None or self._has_given_up:
            return
        ticks = max(_PATIENCE * self._longest(), limit // self._world.tick + 1)
        self._wait(run, ticks - run.open_gap.ticks, self._max_length if limit else _WAITING_STEPS, run.is_led)
        if run.open_gap is not None and not run.violations:
            self.given_up = run
            self._has_given_up = True

    def is_stalled(self, run: LiveRun) -> bool:
        gap = run.open_gap
        return gap is not None and (_is_quiescent(run) or 2 * gap.ticks >= _PATIENCE * self._longest())

    def _wait(self, run: LiveRun, ticks: int, steps: int, is_done: Callable[[], object] = bool) -> bool:
        """Let so many ticks pass, or fewer if that ``is_done``. Return False if the steps do not suffice."""
        first = len(run.steps)
        end = run.now + ticks
        while not is_done() and not run.violations:
            if len(run.steps) >= first + steps or not self._goes_on(run):
                return False
            self._conflicts.look(run)
            if not self._take_urgent(run, first) and (run.now >= end or not run.pass_time(end - run.now)):
                break
        return True

    def _plain_step(self, run: LiveRun) -> bool:
        return self._goes_on(run) and (self._take_urgent(run, 0) or idle(run))

    def _goes_on(self, run: LiveRun) -> bool:
        return len(run.steps) < self._max_length and not run.is_over and not run.violations

    def _take_urgent(self, run: LiveRun, first: int) -> bool:
        length = len(run.steps)
        usual = 0 if length < first + _PLAIN_STEPS else length * GARBAGE_SAMPLING
        for step in run.urgent_steps():
            i = step.arguments[0].value
            is_late = self._is_staggered and not first and not usual and 0 < i < run.rules.model.n
            seed = _LAST_OPTIONS if is_late else usual
            if step.rule == "on_timeout":
                seed = self._timeout_seeds.get(i, seed)
            if run.take(seeded(step, seed) if seed else step):
                return True
        return False


def _is_quiescent(run: LiveRun) -> bool:
    return run.ticks_to_next_alarm() is None and not any(run.urgent_steps())


def _ends_of_fault(run: LiveRun, fault: str) -> list[Step]:
    ends: list[Step] = []
    for rule in filter(is_recovery, run.rules.optional):
        if rule.kind is not RuleKind.FAULT:
            ends += filter(run.is_enabled, run.steps_of(rule))
        elif fault.startswith(_RESTARTABLE) and has_budget(run.rules.model, rule):  # to try it would start the program
            ends += run.steps_of(rule)
    return ends


def durations_of(world: World) -> list[int]:
    """Return what programs and stores wait for or compare with. Of many, each stands for those a little shorter."""
    durations = sorted({*world.durations, *world.compared.lengths(), world.longest_duration().length} - {0})
    while len(durations) > _MAX_DURATIONS:
        nearest = min(range(len(durations) - 1), key=lambda k: durations[k + 1] / durations[k])
        del durations[nearest]
    return durations


def _title(fault: str) -> str:
    kind, _, subject = fault.partition("_")
    titles = {"lose": "a lost datagram", "duplicate": "a duplicated datagram", "crash": f"a crash of {subject}"}
    return _TITLES.get(fault) or (titles.get(kind, fault) if subject else f"a {fault}")


def _listed(durations: list[int]) -> str:
    *others, last = (f"{duration / 1000:g}" for duration in durations)
    return f"{', '.join(others)} and {last} s" if others else f"{last} s"
