"""Formats an *unknown*: one reason, its strongest answer, its strongest evidence, and one command.

``--verbose`` has the whole reason with all its remedies, every answer in an easier scope, and all that was tried.
"""

import argparse
import math
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Self

from conclave.base.commands import command_line
from conclave.base.deadline import Cause
from conclave.base.exact import exact_text
from conclave.base.text import Text, parts_of
from conclave.checking.engine import engines
from conclave.command.terminal import colorize
from conclave.language.model import Model
from conclave.language.properties import NO_MODEL_ERROR
from conclave.language.timeouts.budget import EARLY_TIMEOUTS
from conclave.language.timeouts.parameters import LONGEST_STALL, SLOW_LINKS
from conclave.semantics.requests.memory_limit import default_memory, free_address_space, memory_remedy, parse_memory
from conclave.semantics.requests.widening import FACTORS, MAX_WIDER
from conclave.semantics.results.election_properties import (
    MAIN_PROPERTIES,
    election_property_names,
    normalize_property_name,
)
from conclave.semantics.results.engine_names import AUTO, EVERY_N, EXPLORER
from conclave.semantics.results.reasons import WIDER, HowToBound, Preamble, Remedies, Rerun, brief_reason
from conclave.semantics.results.verdict import Outcome, Run, Verdict
from conclave.semantics.results.weaker import STALLS, Delays, Trial, TrialKind, WeakerAnswer, delays_of, describe_scope
from conclave.semantics.traces.trace_text import join_with_and

_OF_TIMING = (LONGEST_STALL, SLOW_LINKS, EARLY_TIMEOUTS)

_TIME_FACTOR = 10
_LEAST_SECONDS = 60
_SECONDS_IF_UNSTATED = 600
_MEMORY_FACTOR = 4
_HELP = "conclave help unknown.md"


def unknown_text(result: Run, verdict: Verdict, above: Sequence[Verdict], verbose: bool = False, more: str = "") -> str:
    """Return what follows the name of an unknown property.

    above: the verdicts that are printed before it.
    more: clauses that follow the reason.
    """
    reason, answer, evidence = _statements(result, verdict, verbose)
    earlier = [one for one in above if one.outcome is Outcome.UNKNOWN]
    alike = [one.property for one in earlier if _statements(result, one, verbose)[0] == reason]
    status = colorize("unknown", Outcome.UNKNOWN)
    cause: str = Text(": ", reason) if reason else ""
    if alike and reason:
        is_evident = len(alike) == len(earlier) and above[-1].outcome is Outcome.UNKNOWN
        cause = ", for the same reason" if is_evident else f", for the same reason as {alike[0]}"
    findings = "; ".join(filter(None, [answer, evidence]))
    if answer and cause and all(one.holds for one in verdict.weaker):  # what is proved comes first
        return Text(status, ", but ", findings, "\nthe rest is open", cause.removeprefix(",") if alike else cause, more)
    return Text(status, cause, more, f"\n{findings}" if findings else "")


def further_unknowns_text(result: Run, further: Sequence[Verdict], above: Sequence[Verdict]) -> str:
    """Return what follows the number of the minor properties that are unknown: only what no line ``above`` says."""
    stated = {brief_reason(one.reason) for one in above if one.outcome is Outcome.UNKNOWN}
    reasons = {one.property: brief_reason(one.reason) for one in further}
    new = [(name, reason) for name, reason in reasons.items() if reason and reason not in stated]
    text = f"are {colorize('unknown', Outcome.UNKNOWN)}"
    if not new:
        text += ", too"
    else:
        name, reason = new[0]
        text += f": {reason}" if len({*reasons.values()}) == 1 else f"; {name}: {reason}"

    refutations = [(one, answer) for one in (*above, *further) for answer in one.weaker if not answer.holds]
    for verdict, answer in refutations[:1]:
        if verdict.property in reasons:
            text += f"; {verdict.property} is {describe_answer(answer, delays_of(result.model))}"
    return text


def _statements(result: Run, verdict: Verdict, verbose: bool) -> tuple[str, str, str]:
    """Return the reason, what is known of easier scopes, and what has failed to refute the property."""
    delays = delays_of(result.model)
    if verbose:
        return verdict.reason, describe_weaker(verdict.weaker, delays), "; ".join(map(str, verdict.tried))

    answer = strongest_answer(verdict.weaker)
    of_live_runs = [part.finding for part in parts_of(verdict.reason) if isinstance(part, Preamble)]
    trial = strongest_trial(verdict.tried)
    evidence = brief_reason(of_live_runs[0]) if of_live_runs else str(trial or "")
    if answer is None:
        return brief_reason(verdict.reason), "", evidence
    fewer_nodes = strongest_answer([one for one in verdict.weaker if "n" in one.parameters])
    answers = [answer] if fewer_nodes is None or "n" in answer.parameters or not answer.holds else [answer, fewer_nodes]
    return (
        brief_reason(verdict.reason),
        "; ".join(describe_answer(one, delays) for one in answers),
        evidence if answer.holds else "",
    )


@dataclass(frozen=True)
class _Command:
    """A command line of ``conclave run``. options: each with its flag first."""

    model: str
    settings: tuple[str, ...]
    options: tuple[tuple[str, ...], ...]

    @classmethod
    def typed(cls, args: argparse.Namespace) -> Self:
        """Return the user's command, without the options that only choose the form of the output."""
        given = {
            f"--{name}": getattr(args, name) for name in ("engine", "bounded", "settled", "races", "seconds", "memory")
        }
        given |= {"--threads": args.threads, "--require-proof": args.require_proof}
        given["--wider"] = args.wider if args.wider > 1 else None
        given |= {one.flag: getattr(args, one.name, None) for one in engines()[args.engine or AUTO].options}
        options: list[tuple[str, ...]] = [("--property", name) for name in args.property]
        for flag, value in given.items():
            if value is True:
                options.append((flag,))
            elif value is not None and value is not False:
                options.append((flag, str(value).removesuffix(".0") if isinstance(value, float) else str(value)))
        return cls(args.model, tuple(args.parameters), tuple(options))

    def with_settings(self, *settings: str) -> Self:
        by_name = {setting.partition("=")[0]: setting for setting in (*self.settings, *settings)}
        return replace(self, settings=tuple(by_name.values()))

    def about(self, names: Sequence[str]) -> Self:
        selection = (("--property", name.replace(" ", "_")) for name in names)
        return replace(self, options=(*selection, *self.without("--property").options))

    def has(self, flag: str) -> bool:
        return any(option[0] == flag for option in self.options)

    def without(self, *flags: str) -> Self:
        return replace(self, options=tuple(option for option in self.options if option[0] not in flags))

    def with_option(self, flag: str, *value: str) -> Self:
        return replace(self, options=(*self.without(flag).options, (flag, *value)))

    def with_engine(self, name: str) -> Self:
        """Switch to an engine, and drop the options that it does not take."""
        command = self.without("--engine", *_foreign_flags(name))
        return command if name == AUTO else command.with_option("--engine", name)

    def __str__(self) -> str:
        words = [word for option in self.options for word in option]
        return command_line("run", self.model, *self.settings, *words)


def _foreign_flags(engine: str) -> set[str]:
    """Return the flags that only other engines take."""
    flags = {option.flag for other in engines().values() for option in other.options}
    return flags - {option.flag for option in engines()[engine].options}


def run_command(args: argparse.Namespace, names: Sequence[str]) -> str:
    """Return the user's command for only these properties. It shows a counterexample to each."""
    command = _Command.typed(args).about(names)
    return str(command.with_option("--all") if names[1:] else command)


def unknown_command(args: argparse.Namespace, result: Run) -> str:
    """Return the next step for the unknown properties of a result, as one item of the block "next", or "".

    Beside a violation, it asks only about these properties, so that the violation neither ends the search nor returns.
    """
    unknown = [verdict for verdict in result.verdicts if verdict.outcome is Outcome.UNKNOWN]
    if not unknown:
        return ""
    command = _Command.typed(args)
    if not result.refuted:
        return next(_next_steps(args, command, unknown, result.search_obstacle), _HELP)

    minor = minor_properties(result.model, args.property)
    unknown = [verdict for verdict in unknown if verdict.property not in minor] or unknown
    names = [verdict.property for verdict in unknown]
    command = command.about(names)
    is_unasked = all(verdict.cause is Cause.NOT_NEEDED for verdict in unknown)
    step = next(_next_steps(args, command, unknown, result.search_obstacle), command if is_unasked else _HELP)
    return f"for {join_with_and(names)}: {step}"


def minor_properties(model: Model, asked: Collection[str]) -> set[str]:
    """Return the standard properties beside uniqueness, termination and recovery, unless the user has named them."""
    standard = {NO_MODEL_ERROR.name, *election_property_names(type(model))}
    return standard - {*MAIN_PROPERTIES, *map(normalize_property_name, asked)}


def _next_steps(
    args: argparse.Namespace, command: _Command, unknown: Sequence[Verdict], search_obstacle: str
) -> Iterator[str]:
    """Yield the most promising step first: what shows a violation, then what may decide, then what explains."""
    is_verbose = args.verbose or args.all
    for answer in (answer for verdict in unknown for answer in verdict.weaker if not answer.holds):
        settings = (f"{name}={exact_text(value)}" for name, value in answer.parameters.items())
        yield f"to see the violation: {command.with_settings(*settings)}"
    has_steps = any(verdict.trace is not None and len(verdict.trace) for verdict in unknown)
    if has_steps and not (is_verbose or args.diagram):
        yield f"to see such a run: {command.with_option('--diagram')}"

    if search_obstacle:
        yield f"random runs prove nothing, and {search_obstacle}: conclave help executables"
    for verdict in unknown:
        yield from _remedies(args, command, verdict)
    if not is_verbose and any(isinstance(part, Remedies) for one in unknown for part in parts_of(one.reason)):
        yield f"for what to change: {command.with_option('--verbose')}"


def _remedies(args: argparse.Namespace, command: _Command, verdict: Verdict) -> Iterator[str]:
    if any(isinstance(part, HowToBound) for part in parts_of(verdict.reason)):
        if not (args.verbose or args.all):
            yield f"for how to bound it: {command.with_option('--verbose')}"
        return
    if verdict.cause is Cause.MEMORY and free_address_space() is not None:
        yield f"{memory_remedy()}, then: {command}"
    if verdict.cause is Cause.MEMORY and args.memory and parse_memory(args.memory) < default_memory():
        more = _MEMORY_FACTOR * parse_memory(args.memory)
        is_free = more < default_memory()
        yield str(
            command.with_option("--memory", f"{math.ceil(more / 2**20)}M") if is_free else command.without("--memory")
        )

    is_cut_off = verdict.cause is Cause.HORIZON and verdict.horizon and args.engine in (None, AUTO, EXPLORER)
    for rerun in [*reruns_in(verdict.reason), *([WIDER] if is_cut_off else [])]:
        if (changed := _applied(rerun, args, command)) != command:
            yield str(changed)

    if verdict.cause is Cause.TIME:
        seconds = _SECONDS_IF_UNSTATED if args.seconds is None else max(_TIME_FACTOR * args.seconds, _LEAST_SECONDS)
        yield str(command.with_option("--seconds", str(math.ceil(seconds))))
    elif verdict.cause is Cause.INTERRUPT:
        yield str(command)
    elif verdict.cause is Cause.DISK:
        yield f"free some space, then: {command}"
    elif args.engine not in (None, AUTO, EXPLORER, EVERY_N):  # every-n asks another question than the default engine
        yield str(command.with_engine(AUTO))


def _applied(rerun: Rerun, args: argparse.Namespace, command: _Command) -> _Command:
    """Return the command with a remedy, as far as the user has not tried that, and the engine takes it."""
    command = command.with_settings(*rerun.settings)
    for option in rerun.options:
        match option:
            case ("--engine", engine):
                command = command.with_engine(engine)
            case ("--wider",) if args.wider < MAX_WIDER:
                command = command.with_option("--wider", str(min(FACTORS[0] * args.wider, MAX_WIDER)))
            case ("--races",) if args.races is not None:
                command = command.with_option("--races", str(args.races + 1))
            case ("--settled",):
                command = command.without("--settled")
            case (flag, *value) if not command.has(flag) and flag not in _foreign_flags(args.engine or AUTO):
                command = command.with_option(flag, *value)
    return command


def strongest_trial(trials: Sequence[Trial]) -> Trial | None:
    return min(trials, key=lambda trial: ([*TrialKind].index(trial.kind), -trial.amount), default=None)


def strongest_answer(answers: Sequence[WeakerAnswer]) -> WeakerAnswer | None:
    """Return a violation if there is one, or else the proof that is closest to the user's nodes and faults."""

    def distance(answer: WeakerAnswer) -> tuple[bool, bool, int, int]:
        changes = {name: value for name, value in answer.parameters.items() if name not in _OF_TIMING}
        dropped = sum(value == 0 for value in changes.values())
        return answer.holds, bool(changes), dropped, len(answer.parameters) - (LONGEST_STALL in answer.parameters)

    return min(answers, key=distance, default=None)


def describe_answer(answer: WeakerAnswer, delays: Delays = STALLS) -> str:
    """Return text such as "holds with n=4 (up to term 12)", with no more of the qualifier than its limits."""
    limits = brief_reason(answer.qualifier)
    clause = f"{'holds' if answer.holds else 'violated'} {describe_scope(answer.parameters, delays)}"
    return f"{clause} ({limits})" if limits else clause


def reruns_in(reason: str) -> Iterator[Rerun]:
    for part in parts_of(reason):
        for option in part.options if isinstance(part, Remedies) else [part]:
            yield from (piece for piece in parts_of(option) if isinstance(piece, Rerun))


def describe_weaker(answers: Sequence[WeakerAnswer], delays: Delays = STALLS) -> str:
    """Return text such as "holds with crashes=1, and with n=4 (up to term 12)". Violations come first."""
    groups: dict[tuple[bool, str], list[str]] = {}
    for answer in sorted(answers, key=lambda answer: answer.holds):
        scopes = groups.setdefault((answer.holds, answer.qualifier), [])
        if answer.holds and LONGEST_STALL in answer.parameters and delays.name == STALLS.name:
            scopes.append(describe_scope({SLOW_LINKS: 0}))
        scopes.append(describe_scope(answer.parameters, delays))

    clauses = []
    for (holds, qualifier), configurations in groups.items():
        clause = f"{'holds' if holds else 'violated'} {', and '.join(configurations)}"
        clauses.append(f"{clause} ({qualifier})" if qualifier else clause)
    return "; ".join(clauses)
