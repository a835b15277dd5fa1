"""The portfolio scheduler: a pure function from what the engines have reported to which of them work.

The explorer decides everything if it gets to the end, so all other work is speculative. It is paid from one budget
(``runs/forecast.py``), a share of the time that the explorer is expected to take. The explorer waits only for an engine
that reports a proof as likely. If the states will not fit into memory, the others are the only hope and have no budget.
"""

import math
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace

from conclave.checking.engine import PortfolioRole
from conclave.runs.forecast import SLOWDOWN, speculation_credit
from conclave.runs.progress import Progress

MIN_REMAINING_SECONDS = 6.0
"""No engine starts or resumes if the explorer is expected to end sooner than this."""
MIN_SLICE_SECONDS = 1.0
"""No engine starts or resumes for less than this."""
FIRST_LOOK_SECONDS = 7.0
"""An engine that suits a model has mostly answered, or shown progress, after this much work."""
QUICK_ANSWER_SECONDS = 4.0
"""A reduction that is cheap to prove has answered after this much work. Until then, it comes first."""
LATER_SHARE = 0.1
"""After its trial, an engine without progress works for this share of the elapsed time."""


@dataclass(frozen=True)
class EngineStatus:
    """What is known of an engine beside the explorer. ``idle_seconds`` counts its work since it last was promising.

    can_finish: whether its answer would end the check. If not, it works only if the explorer will not get to the end.
    has_proof: whether it only has to confirm a proof. Then it works alone.
    """

    role: PortfolioRole
    is_running: bool = False
    is_finished: bool = False
    is_promising: bool = False
    idle_seconds: float = 0.0
    can_finish: bool = True
    work_seconds: float = 0.0
    has_reported: bool = False
    has_proof: bool = False

    @property
    def is_starting(self) -> bool:
        """Whether it is a prover that has yet to say if its lemmas are promising. That is the first thing it does."""
        return self.role.uses_lemmas and not self.has_reported

    @property
    def is_looking(self) -> bool:
        """Whether it needs no lemmas, and has not had its first look at the model."""
        return not self.role.uses_lemmas and self.work_seconds < FIRST_LOOK_SECONDS

    @property
    def is_trusted(self) -> bool:
        """Whether it reports a proof as likely, and has not done so for too long."""
        return self.is_promising and self.work_seconds < self.role.max_promising_seconds


@dataclass(frozen=True)
class Schedule:
    """The engines that work, and those that end permanently; all others pause.

    delay: the seconds that all speculation has cost the explorer so far.
    """

    running: frozenset[str] = frozenset()
    stopped: frozenset[str] = frozenset()
    explorer_waits: bool = False
    delay: float = 0.0


def schedule(
    explorer: Progress, engines: Mapping[str, EngineStatus], last: Schedule, interval: float, cores: int = 2
) -> Schedule:
    """Return the schedule for the next moment, given the ``last`` one, which was in force for ``interval`` seconds."""
    # Waiting costs the explorer the whole interval; an engine that works beside it only slows it down.
    cost = 1.0 if last.explorer_waits else SLOWDOWN * len(last.running)
    delay = last.delay + interval * cost
    credit = speculation_credit(explorer, delay)

    live = {name: status for name, status in engines.items() if not status.is_finished and name not in last.stopped}
    crowded = {name for name, status in live.items() if _is_in_the_way(explorer, status.role)}
    promising = frozenset(name for name, status in live.items() if status.is_trusted)
    stopped = last.stopped | (crowded - promising)
    explorer_waits = bool(promising) and (credit > 0 or bool(promising & crowded))

    # While the explorer waits anyway, one more engine costs it nothing.
    spare_credit = math.inf if explorer_waits else credit
    trying = {name for name, status in live.items() if _may_try(explorer, status, spare_credit)}

    if any(not live[name].role.uses_lemmas for name in promising):
        yielding = {name for name, status in live.items() if status.role.yields}
        promising -= yielding
        trying -= yielding

    if not explorer_waits:
        return Schedule((promising | trying) - stopped, stopped, explorer_waits=False, delay=delay)

    running = frozenset(name for name in promising if live[name].has_proof)
    if not running:
        waiting = {name: live[name] for name in sorted(trying - promising - stopped)}
        running = promising | _companions([live[name] for name in promising], waiting, cores)
    return Schedule(running, stopped, explorer_waits=True, delay=delay)


def advanced(status: EngineStatus, is_running: bool, interval: float) -> EngineStatus:
    """Return the status of an engine after ``interval`` seconds in which it worked or paused."""
    idle_seconds = status.idle_seconds
    if status.is_trusted:
        idle_seconds = 0.0
    elif is_running:
        idle_seconds += interval

    work_seconds = status.work_seconds + interval * is_running
    return replace(status, is_running=is_running, idle_seconds=idle_seconds, work_seconds=work_seconds)


def _companions(promising: Sequence[EngineStatus], waiting: Mapping[str, EngineStatus], cores: int) -> set[str]:
    """Choose the engines that work beside the promising ones.

    One core is kept free for the promising ones, since proofs share out their queries, and two cores are often threads
    of one. Only one engine at a time may use it: for a first look, or to finish a trial that it keeps.
    """
    in_turn = sorted(waiting, key=lambda name: _turn(waiting[name]))
    has_lemmas = any(status.role.uses_lemmas for status in promising)

    def may_intrude(status: EngineStatus) -> bool:
        keeps_trial = status.role.keeps_trial and not has_lemmas and status.work_seconds < status.role.trial_seconds
        return status.is_starting or status.is_looking or keeps_trial

    intruders = [name for name in in_turn if may_intrude(waiting[name])]
    free_cores = max(0, cores - len(promising) - 1)
    return {*intruders[:1], *in_turn[:free_cores]}


def _turn(status: EngineStatus) -> tuple[bool, bool, bool, bool, float]:
    """Order the engines that wait. With equal turns, each would show its promise late."""
    is_on_trial = status.idle_seconds < status.role.trial_seconds
    rank = status.role.trial_seconds if is_on_trial else status.work_seconds
    answers_early = status.role.keeps_trial and status.work_seconds < QUICK_ANSWER_SECONDS
    return not status.is_starting, not answers_early, not status.is_looking, not is_on_trial, rank


def _is_in_the_way(explorer: Progress, role: PortfolioRole) -> bool:
    """Return whether the explorer needs an engine's memory, or has done the engine's job."""
    needs_memory = explorer.memory > explorer.limit * (1 - role.memory_share)
    return needs_memory or (explorer.has_all_states and not role.outlasts_search)


def _may_try(explorer: Progress, status: EngineStatus, credit: float) -> bool:
    """Return whether an engine that has shown no progress gets time."""
    role = status.role
    slice_seconds = 0.0 if status.is_running else MIN_SLICE_SECONDS
    if explorer.seconds < role.start_seconds or status.idle_seconds >= role.max_idle_seconds:
        return False
    if not explorer.will_fit:
        return True
    if not status.can_finish:
        return False

    is_worth_starting = status.is_running or explorer.expected_seconds - explorer.seconds > MIN_REMAINING_SECONDS
    allowance = role.trial_seconds + LATER_SHARE * explorer.seconds - status.idle_seconds
    return is_worth_starting and min(allowance, credit / SLOWDOWN) > slice_seconds
