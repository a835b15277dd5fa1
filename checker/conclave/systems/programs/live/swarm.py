"""Chooses the steps of a live run. Each run draws its own weights, priorities and moments of faults.

With fixed weights, all runs are alike: a fault is spent early and ends soon. (A. Groce et al., *Swarm Testing*, ISSTA
2012; S. Burckhardt et al., *A Randomized Scheduler with Probabilistic Guarantees of Finding Bugs*, ASPLOS 2010.)
"""

from collections import defaultdict
from collections.abc import Callable
from dataclasses import dataclass
from random import Random

from conclave.language.model import Rule
from conclave.language.rules import Pace, RuleKind
from conclave.language.steps import Argument, Step
from conclave.semantics.results.scope_text import has_budget
from conclave.systems.programs.live.behavior import SEEDS
from conclave.systems.programs.live.binding import live_behavior
from conclave.systems.programs.live.run import LiveRun, Rules
from conclave.systems.programs.process import GARBAGE_SAMPLING

CUTS = {
    "on_start": "crash_in_start",
    "on_message": "crash_in_message",
    "on_segment": "crash_in_segment",
    "on_timeout": "crash_in_timeout",
}
"""For each step of a process, the same with a crash within it."""
_PRIORITIES = (1, 30, 1000)
_ATTEMPTS = 12
"""A fault that is due is tried after so many steps, since it may need a message in transit, for example."""
_LOOKS = 3
"""So many steps of a span look for garbage. One look may cost as much as twenty steps."""
_AIMED = 0.8
"""The probability that a fault strikes a leader, or the process that has just taken a step, if it can."""
_AT_ONCE = 0.5
"""The probability that a process is back before any timer of its peers expires, so that only its memory is lost."""


@dataclass
class _Fault:
    """A fault is due after the step ``moment``; if that is None, once leadership has changed ``changes`` more times.

    awaits_leader: it also waits for a step of a leader, which may then be between a check and what depends on it.
    """

    rule: Rule
    moment: int | None
    changes: int
    awaits_leader: bool = False
    attempts: int = _ATTEMPTS


def possible_faults(rules: Rules) -> list[Rule]:
    """Return the faults that the parameters allow, except for restarts and for crashes within a step."""
    faults = (rule for rule in rules.optional if not is_recovery(rule) and rule.name not in CUTS.values())
    return [rule for rule in faults if has_budget(rules.model, rule)]


def is_recovery(rule: Rule) -> bool:
    return rule.kind is not RuleKind.FAULT or rule.name.startswith("restart")


def run_plainly(run: LiveRun, length: int) -> None:
    """Take no fault, and the first option of each choice."""
    while len(run.steps) < length and not run.is_over and not run.violations:
        if not take_any_urgent(run) and not idle(run):
            run.end()


def run_with_long_fault(run: LiveRun, name: str, length: int) -> None:
    """Strike the first leader, and end the fault only when another node leads, or after about ``length`` steps."""

    def go_on(steps: int, is_done: Callable[[], object] = bool) -> None:
        end = len(run.steps) + steps
        while len(run.steps) < end and not run.violations:
            if not take_any_urgent(run) and (is_done() or not idle(run)):
                return

    go_on(length // 8, run.leaders)
    leaders = set(run.leaders())
    fault = run.rules.by_name[name]
    steps = run.steps_of(fault)
    if (place := fault.subject) is not None:
        steps.sort(key=lambda step: step.arguments[place].value not in leaders)
    if not any(run.take(step) for step in steps):
        return

    go_on(length, lambda: set(run.leaders()) - leaders)
    for rule in filter(is_recovery, run.rules.optional):
        any(run.take(step) for step in run.steps_of(rule))
    go_on(length // 8)


def seeded(step: Step, seed: int) -> Step:
    """Return the step of a process with another seed for its choices."""
    *others, way = step.arguments
    return Step(step.rule, (*others, Argument(way.name, way.type, seed)))


def take_any_urgent(run: LiveRun) -> bool:
    """Of the timeouts of a new tick, that of the last process comes first: shared libraries are still in its state."""
    steps = list(run.urgent_steps())
    tick = run.rules.tick.name
    if len(steps) > 1 and run.choices and run.choices[-1].rule == tick:
        last_process = next((choice.values[:1] for choice in reversed(run.choices) if choice.rule != tick), ())
        steps.sort(key=lambda step: step.arguments[0].value not in last_process)
    return any(map(run.take, steps))


def idle(run: LiveRun) -> bool:
    ticks = run.ticks_to_next_alarm()
    return ticks is not None and run.pass_time(ticks)


class Swarm:
    """The habits of one run. ``span`` is about the number of steps in which something new happens."""

    def __init__(self, run: LiveRun, random: Random, span: int) -> None:
        self._run = run
        self._random = random
        self._span = span
        self._world = run.rules.model._constants.world

        self._levels = random.choice((_PRIORITIES, _PRIORITIES, (1,)))
        """The priorities to draw from. Only processes of equal priority are likely to interleave for long."""
        self._has_slow_links = len(self._levels) > 1 and random.random() < 0.5
        """Whether each link has a priority of its own. Receivers then disagree on who was first, and votes split."""
        self._priorities = defaultdict[tuple[int, ...], int](lambda: random.choice(self._levels))
        self._unusual = random.choice((0.0, 0.2, 1.0, 1.0))
        """The probability that a step makes its choices at random, and does not take the first options."""
        self._burst = random.choice((0.0, 0.0, 0.9))
        """The probability that a fault strikes again at once."""

        self._awaits_successor = random.random() < 0.4
        """Whether faults end just as a new leader appears, so that what the old one had begun meets it."""
        self._reach = random.choice((2, 2, 4)) * span
        """A fault that is not aimed comes within so many steps. The larger reach has renewals of leases in it."""

        faults = possible_faults(run.rules)
        chosen = [rule for rule in faults if random.random() < 0.75] or faults
        self._faults = [self._planned(rule) for rule in chosen]
        self._crashes = [rule for rule in faults if rule.name.startswith("crash")]
        has_crashes = any(rule in self._crashes for rule in chosen)
        self._cuts = random.choice((0.0, 0.0, 0.3)) if has_crashes else 0.0
        """The probability of a crash within a step that changes files."""
        self._writers = live_behavior(run.rules.model).writers

        self._recoveries: dict[str, int] = {}
        """For each rule that ends a fault, the tick from which it is taken."""
        self._last_process: int | None = None
        self._last_senders: list[int] = []
        self._last_event = 0
        """The last step that was a fault or its end."""

    def run(self, max_length: int) -> None:
        """Go on until the faults have had time to show their effects."""
        run = self._run
        aftermath = self._random.choice((1, 1, 2, 4)) * self._span
        while len(run.steps) < max_length and not run.is_over and not run.violations:
            moments = (fault.moment for fault in self._faults if fault.moment is not None and not self._last_event)
            if len(run.steps) > max(self._last_event, self._span, *moments) + aftermath and not self._recoveries:
                return

            before = run.leadership
            leaders = run.leaders()
            if self._strike() or self._recover():
                self._last_event = len(run.steps)
            elif not self._take_urgent() and not self._pass_time():
                run.end()
            if run.leadership != before:
                self._aim()
                if self._awaits_successor and set(run.leaders()).difference(leaders):
                    self._recoveries = dict.fromkeys(self._recoveries, run.now)

    # Faults

    def _planned(self, rule: Rule) -> _Fault:
        """Half of the faults come just after a change of leader or term, where most mistakes are."""
        random = self._random
        if rule.name == "start_comes_late" and not self._run.steps:  # it can strike only what has not started
            return _Fault(rule, 0, changes=0)
        if rule.name == "preemption" and random.random() < 0.5:
            # It lasts for one step only, and the threads of a program often interleave as it starts.
            return _Fault(rule, len(self._run.steps) + int((2 * self._span) ** random.random()) - 1, changes=0)
        if random.random() < 0.5:
            return _Fault(rule, None, changes=random.choice((1, 1, 1, 2, 3)))
        moment = len(self._run.steps) + random.randrange(self._reach)
        return _Fault(rule, moment, changes=0, awaits_leader=rule.subject is not None and random.random() < 0.5)

    def _aim(self) -> None:
        for fault in self._faults:
            fault.changes -= 1
            if fault.moment is None and fault.changes <= 0:
                fault.moment = len(self._run.steps) + self._random.choice((0, 0, 0, 1, 2, 4))

    def _strike(self, is_idle: bool = False) -> bool:
        """Take a fault that is due. If the run ``is_idle``, it would never get to a later moment."""
        length = len(self._run.steps)
        for fault in list(self._faults):
            if not is_idle and (fault.moment is None or fault.moment > length):
                continue
            if not is_idle and fault.awaits_leader and self._last_process not in self._run.leaders():
                continue
            if self._take_any(fault.rule):
                self._faults.remove(fault)
                is_repeated = self._random.random() < self._burst
                self._faults.append(_Fault(fault.rule, length, 0) if is_repeated else self._planned(fault.rule))
                self._plan_recoveries()
                return True
            fault.attempts -= 1
            if fault.attempts == 0:
                self._faults.remove(fault)
        return False

    def _take_any(self, rule: Rule) -> bool:
        if self._run.is_spent(rule):
            return False
        steps = self._run.steps_of(rule)
        self._random.shuffle(steps)
        if self._random.random() < _AIMED and rule.subject is not None:
            place = rule.subject
            exposed = {step.arguments[place].value for step in steps}  # a store, for one, is never paused
            victims = [i for i in (self._last_process, *self._run.leaders()) if i in exposed]
            victims = victims or [*self._last_senders]  # the store that has just granted something
            victim = self._random.choice(victims) if victims else None
            steps.sort(key=lambda step: step.arguments[place].value != victim)
        if rule.timing is Pace.TICK and self._run.queue.pending():
            return False  # the interpreter would find that out by executing a pending step, which costs a replay
        return any(map(self._run.take, steps))

    def _plan_recoveries(self) -> None:
        for rule in filter(is_recovery, self._run.rules.optional):
            if rule.name not in self._recoveries and self._may_recover(rule):
                self._recoveries[rule.name] = self._run.now + self._duration(rule)

    def _may_recover(self, rule: Rule) -> bool:
        """A run waits for each recovery that is planned, so it would be needlessly long with one that cannot come."""
        run = self._run
        if rule.kind is RuleKind.FAULT:  # to try a restart would start the program
            return has_budget(run.rules.model, rule)
        return any(map(run.is_enabled, run.steps_of(rule)))

    def _duration(self, recovery: Rule) -> int:
        """Draw how long a fault lasts: hardly at all, or about as long as one of the programs' own waits."""
        random = self._random
        if recovery.name.startswith("restart") and random.random() < _AT_ONCE:
            return 0

        durations = sorted({*self._world.durations, self._world.longest_duration().length} - {0})
        if self._awaits_successor and durations:  # in case none comes
            return 1 + 2 * durations[-1] // self._world.tick
        if random.random() < 0.15 or not durations:
            return random.choice((0, 1))
        if random.random() < 0.4:  # some violations need a fault that ends just as a lease does
            return random.randint(1, 1 + durations[-1] // self._world.tick)
        milliseconds = durations[-1] if random.random() < 0.5 else random.choice(durations)
        return 1 + int(milliseconds * random.choice((0.5, 1, 1, 2, 3))) // self._world.tick

    def _recover(self) -> bool:
        for name, due in list(self._recoveries.items()):
            if due <= self._run.now:
                if self._take_any(self._run.rules.by_name[name]):
                    return True
                del self._recoveries[name]
        return False

    # The steps of processes, and time

    def _take_urgent(self) -> bool:
        random = self._random
        steps = list(self._run.urgent_steps())
        while steps:
            index = 0
            if len(steps) > 1:
                [index] = random.choices(range(len(steps)), [self._priorities[self._lane(step)] for step in steps])
            step = self._seeded(steps.pop(index))
            if self._take_with_crash(step) or self._run.take(step):
                self._last_process, *self._last_senders = self._ends(step)
                if not self._run.queue.local(self._last_process).is_running:  # it may have ended after a SIGTERM
                    self._plan_recoveries()
                if random.random() * self._span < 3:  # a few times in each span
                    self._priorities[self._lane(step)] = random.choice(self._levels)
                return True
        return False

    def _ends(self, step: Step) -> tuple[int, ...]:
        """Return the process that takes a step, and the sender of its message, if any."""
        return self._run.rules.link_of(step) or (step.arguments[0].value,)

    def _lane(self, step: Step) -> tuple[int, ...]:
        return self._ends(step) if self._has_slow_links else (step.arguments[0].value,)

    def _seeded(self, step: Step) -> Step:
        if self._random.random() >= self._unusual:
            return step
        seed = self._random.randrange(SEEDS)
        if seed % GARBAGE_SAMPLING == 1 and self._random.random() * self._span > _LOOKS * GARBAGE_SAMPLING:
            seed += 1
        return seeded(step, seed)

    def _take_with_crash(self, step: Step) -> bool:
        if step.arguments[0].value not in self._writers:  # the attempt costs as much as several steps
            return False
        name = CUTS.get(step.rule, "")
        if name not in self._run.rules.by_name or self._random.random() >= self._cuts:
            return False
        if all(map(self._run.is_spent, self._crashes)) or not self._run.take(Step(name, step.arguments)):
            return False
        self._last_event = len(self._run.steps)
        self._plan_recoveries()
        return True

    def _pass_time(self) -> bool:
        """Jump to the next deadline or recovery. If there is none, only a fault can make something happen."""
        run = self._run
        waits = [due - run.now for due in self._recoveries.values()]
        waits += filter(None, [run.ticks_to_next_alarm()])
        if waits and run.pass_time(min(waits)):
            return True

        if self._recoveries:  # time does not pass if nothing waits for it
            self._recoveries = dict.fromkeys(self._recoveries, run.now)
            return True
        return self._strike(is_idle=True)
