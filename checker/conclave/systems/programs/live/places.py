"""Finds the distinct places of a run at which each fault can strike.

A place is a process, the calls in which one of its threads or tasks waits, and whether it leads. For a fault outside of
the process, it also matters whether a request or a reply is in transit.
"""

from collections.abc import Hashable
from typing import NamedTuple

from conclave.language.model import Rule
from conclave.language.steps import Step
from conclave.systems.programs.live.behavior import DEVIATION, SPARING
from conclave.systems.programs.live.binding import live_behavior
from conclave.systems.programs.live.run import Choice, LiveRun
from conclave.systems.programs.live.swarm import CUTS, possible_faults

CHOICE = "choice"
"""Stands for a fault if there is none. Skewed clocks, random numbers and the order of threads are choices."""
WITHIN_STEPS = {"lose_segment": SPARING, "preemption": DEVIATION, CHOICE: DEVIATION}
"""These happen as a choice within the next step of a process. Each has the seed that puts it at the first choice."""
_OF_PROCESSES = ("crash", "sigterm", "pause", "start_comes_late", "gain_tick", "miss_tick", "suspect_wrongly")
OF_LINKS = ("link_fails", "cut_link", "slow_link")


class Place(NamedTuple):
    """After ``moment`` steps of the run, ``choices`` are the fault. ``key`` is the same under any tick."""

    fault: str
    key: Hashable
    moment: int
    choices: tuple[Choice, ...]
    victim: int
    strikes_leader: bool


def with_seed(choice: Choice, seed: int) -> Choice:
    return choice._replace(values=(*choice.values[:-1], seed))


class Survey:
    """Collects the places of a run. ``look`` has to be called in each of its states."""

    def __init__(self, run: LiveRun) -> None:
        self._run = run
        self.faults = [rule for rule in possible_faults(run.rules) if rule.name != "connections_time_out"]
        self._is_program = run.rules.model._constants.is_program
        self._active = 0
        """The program that has last taken a step, or whose request a server has."""
        self._seen: set[Hashable] = set()
        self.places: list[Place] = []
        self.last_news = 0
        """The tick at which the last place was found."""

    def look(self) -> None:
        run = self._run
        if run.choices and run.choices[-1].rule != run.rules.tick.name:
            self._look_into(run.choices[-1])

        for rule in self.faults:
            for step in () if rule.name in WITHIN_STEPS else run.steps_of(rule):
                victim = self._victim(rule, step)
                if victim is None:
                    continue
                choice = run.choice_of(step)
                traffic = None if rule.name in _OF_PROCESSES else self._traffic(victim)
                if (news := self._news(victim, (choice, traffic))) and run.is_enabled(step):
                    self._add(rule.name, news, victim, len(run.steps), (choice,))

    def _look_into(self, taken: Choice) -> None:
        """Note the places within the last step."""
        run = self._run
        i = taken.values[0]
        if self._is_program[i]:
            self._active = i
        elif run.rules.by_name[taken.rule].network and self._is_program[taken.values[1]]:
            self._active = taken.values[1]

        event = run.queue.last_event
        faults: list[tuple[str, tuple[Choice, ...]]] = []
        if self._is_program[i]:
            names = (rule.name for rule in self.faults if rule.name in WITHIN_STEPS)
            faults += [(name, (Choice(name, (i,)), with_seed(taken, WITHIN_STEPS[name]))) for name in names]
        if event.outcomes[0].options and not self.faults:
            faults.append((CHOICE, (with_seed(taken, DEVIATION),)))
        for cut in range(len(event.cuts)):
            faults.append(("crash", (with_seed(taken._replace(rule=CUTS[taken.rule]), cut),)))

        for name, choices in faults:
            if news := self._news(self._active, choices):
                self._add(name, news, self._active, len(run.steps) - 1, choices)

    def _victim(self, rule: Rule, step: Step) -> int | None:
        """Return the program by whose place a fault is known; None if the fault is left out here."""
        values = [argument.value for argument in step.arguments]
        members = self._run.queue.system.Member
        if rule.name == "partition":
            sides = [[i for i in members if values[0] >> i & 1 == side] for side in (0, 1)]
            named = [side[0] for side in sides if len(side) == 1]
            if not named:
                return None
        elif rule.name in OF_LINKS:
            named = values
            if not self._is_in_transit(*values):  # nothing changes until the link is used
                return None
        elif rule.network is not None:
            named = [values[1], values[0]]
        else:
            named = [] if rule.subject is None else [values[rule.subject]]
        return next((i for i in named if self._is_program[i]), self._active)

    def _is_in_transit(self, source: int, target: int) -> bool:
        return any(self._run.queue.link(network, source, target) for network in self._run.rules.model.networks)

    def _traffic(self, i: int) -> tuple[bool, bool]:
        members = self._run.queue.system.Member
        return any(self._is_in_transit(i, j) for j in members), any(self._is_in_transit(j, i) for j in members)

    def _news(self, i: int, fault: Hashable) -> frozenset[Hashable]:
        leads = i in self._run.leaders()
        return frozenset((fault, i, leads, stack) for stack in stacks_of(self._run, i)) - self._seen

    def _add(self, fault: str, news: frozenset[Hashable], i: int, moment: int, choices: tuple[Choice, ...]) -> None:
        self._seen |= news
        self.places.append(Place(fault, news, moment, choices, i, i in self._run.leaders()))
        self.last_news = self._run.now


def stacks_of(run: LiveRun, i: int) -> frozenset[Hashable]:
    return live_behavior(run.rules.model).stacks(run.queue.local(i))
