"""The faults of a run, and the steps that end them, in plain words."""

from collections.abc import Sequence
from typing import NamedTuple

from conclave.language.model import RuleAction
from conclave.language.partitions import side_of
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.traces.timeline import Standing, format_seconds
from conclave.semantics.traces.trace_text import describe_failed_links, doc_summary, format_step, join_with_and
from conclave.systems.programs.model import ProgramSystem
from conclave.systems.programs.timeline.moments import Moment

ARMING = ("lose_segment", "preemption")
"""Faults that only allow the next move of a process to choose that they strike."""
_ENDINGS = {
    "pause": ("resume", "crash", "crash_in_start", "crash_in_message", "crash_in_segment", "crash_in_timeout"),
    "hang": ("stop_hanging",),
    "partition": ("heal",),
    "link_fails": ("heal",),
    "named_links_fail": ("heal",),
    "suspect_wrongly": ("trust_again",),
    "start_comes_late": ("launch_late",),
}


class Clause(NamedTuple):
    """What happens to a process; to the network if that is None.

    is_possessive: whether the words begin with a part of the process, such as its clock.
    is_lasting: whether they describe a state that lasts to the end of the run.
    """

    process: int | None
    words: str
    is_possessive: bool = False
    is_lasting: bool = False

    @property
    def text(self) -> str:
        """The clause in a timeline, which has the process and the time in other columns."""
        text = f"its {self.words}" if self.is_possessive else self.words
        return f"{text} from here on" if self.is_lasting else text

    def in_full(self, names: Sequence[str], time: str) -> str:
        text = f"{self.words} from {time} on" if self.is_lasting else f"{self.words} at {time}"
        if self.process is None:
            return text
        name = names[self.process]
        return f"{name}'s {text}" if self.is_possessive else f"{name} {text}"


def is_crash(moment: Moment) -> bool:
    return moment.rule == "crash" or moment.rule.startswith("crash_in_")


def ending_of(fault: Moment, moments: Sequence[Moment]) -> Moment | None:
    """Return the step that ends a lasting fault."""
    rules = ("restart",) if is_crash(fault) else _ENDINGS.get(fault.rule, ())
    later = (moment for moment in moments[fault.number :] if moment.rule in rules) if rules else iter(())
    return next((moment for moment in later if moment.process in (fault.process, None)), None)


def describe_fault(model: ProgramSystem, moment: Moment, moments: Sequence[Moment]) -> Clause | None:
    """Describe a step of the environment. Return None if the entries of messages or of a pause tell of it."""
    names = model._tables.behavior.config.names
    step = moment.step
    given = {argument.name: argument.value for argument in step.step.arguments}
    process = moment.process
    other = names[given["j"]] if "j" in given else ""
    tick = format_seconds(Traits.of(model).tick_length() or 1)

    if step.rule.action is not RuleAction.METHOD or moment.rule in (*ARMING, "resume", "tick"):
        return None
    if moment.rule.startswith("crash_in_"):
        is_program = process is not None and model._constants.is_program[process]
        return Clause(process, f"crashes before it {'changes its files' if is_program else 'replies'}")

    match moment.rule:
        case "crash":
            return Clause(process, "crashes")
        case "sigterm":
            return Clause(process, "gets a SIGTERM")
        case "restart":
            return Clause(process, "restarts")
        case "pause":
            return _describe_pause(moment, moments)
        case "partition":
            sides = [_side(model, given["apart"], side) for side in (True, False)]
            few, many = sorted(sides, key=len)
            verb = "is" if len(few) == 1 else "are"
            return Clause(None, f"{join_with_and(few)} {verb} cut off from {join_with_and(many)}")
        case "link_fails":
            return Clause(None, f"nothing gets from {names[given['i']]} to {other}")
        case "cut_link":
            return Clause(None, f"the link from {names[given['i']]} to {other} is cut permanently")
        case "cut_named_links" | "named_links_fail":
            return Clause(None, describe_failed_links(model, step, names.__getitem__))
        case "heal":
            return Clause(None, "all links work again")
        case "connections_time_out":
            return Clause(process, f"TCP connections with {other} time out", is_possessive=True)
        case "delay":
            return Clause(None, f"messages in transit are delayed by {tick}")
        case "start_comes_late":
            return Clause(process, "does not start with the others")
        case "launch_late":
            return Clause(process, "is launched late")
        case "suspect_wrongly":
            return Clause(process, f"finds the ports of {other} closed, although that is up")
        case "trust_again":
            return Clause(process, f"finds the ports of {other} open again")
        case "gain_tick":
            return Clause(process, f"clock jumps ahead by {tick}", is_possessive=True)
        case "miss_tick":
            late = sorted(given["late"])
            if len(late) == 1:
                return Clause(late[0], f"clock falls behind by {tick}", is_possessive=True)
            return Clause(None, f"the clocks of {join_with_and(names[i] for i in late)} fall behind by {tick}")
    return Clause(process, doc_summary(step.rule.doc) or format_step(model, step))


def describe_standing(names: Sequence[str], node: int, standing: Standing, standings: dict[int, Standing]) -> str:
    """Say what the new standing of a node means for the election, given those of all nodes before it."""
    term = f" in term {standing.term}" if standing.term else ""
    if standing.leader == node:
        has_rival = any(other == (k, standing.term) for k, other in standings.items() if k != node)
        return f"leads{term}{', too' * has_rival}"
    if standing.leader is not None:
        return f"follows {names[standing.leader]}{term}"
    if standings[node].leader == node:
        return "no longer leads"
    if standing.term > standings[node].term:
        return f"enters term {standing.term}"
    return "has no leader" if standings[node].leader is not None else ""


def _side(model: ProgramSystem, apart: int, side: bool) -> list[str]:
    names = model._tables.behavior.config.names
    members = (i for i in range(len(names)) if model._constants.is_networked[i])
    return [names[i] for i in members if bool(side_of(model, apart, i)) is side]


def _describe_pause(fault: Moment, moments: Sequence[Moment]) -> Clause:
    ending = ending_of(fault, moments)
    if ending is None:
        return Clause(fault.process, "is paused", is_lasting=True)
    if ending.milliseconds == fault.milliseconds:
        return Clause(fault.process, "is paused for a moment")
    return Clause(fault.process, f"is paused for {format_seconds(ending.milliseconds - fault.milliseconds)}")
