"""The block "next", with which a result ends.

It has a ready command for each property that fails or is unknown, or else one for a wider check. ``--verbose`` prints
each that applies.
"""

import argparse
from collections.abc import Collection, Iterator
from dataclasses import replace
from itertools import islice

from conclave.base.commands import command_line
from conclave.command.common import options_to_repeat
from conclave.command.show import counterexamples
from conclave.command.show_unknown import minor_properties, run_command, unknown_command
from conclave.command.show_verdicts import joined_violations, shown_verdicts
from conclave.command.terminal import labeled
from conclave.language.classes.bytecode import is_user_class
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.widening import FACTORS, MAX_WIDER
from conclave.semantics.results.engine_names import EVERY_N
from conclave.semantics.results.verdict import BOUNDED_SIGN, Outcome, Run, Verdict
from conclave.semantics.traces.trace_text import join_with_and, node_name, printable


def next_text(args: argparse.Namespace, result: Run, kept: Verdict | None, printed: Collection[str] = ()) -> str:
    """Format the block for ``conclave run``.

    kept: the violation that ``conclave replay`` takes.
    printed: the properties whose counterexamples were printed during the search.
    """
    verbose = args.verbose or args.all
    shown = replace(result, verdicts=tuple(shown_verdicts(result, args.property, verbose)))
    replay = "" if kept is None or args.why else replay_command(kept, [], has_all_steps=args.all)
    others = [*_several_leaders(shown), *_former_members(shown), *_other_runs(args, shown, printed)]
    steps = [*filter(None, [replay, *others, unknown_command(args, shown)])]
    if verbose or not (steps or result.refuted):
        steps += islice(filter(None, _wider_checks(args, result, shown)), None if verbose else 1)
    return labeled("next", *steps)


def _several_leaders(shown: Run) -> Iterator[str]:
    """Point to ``claims`` if the user's model begins with several leaders, as some algorithms do on purpose."""
    is_from_start = any(one.property == "uniqueness" and not len(one.trace or ()) for one in shown.with_traces)
    if is_from_start and is_user_class(type(shown.model)):
        yield "if several nodes lead at first by design: conclave help claims"


def _former_members(shown: Run) -> Iterator[str]:
    """Point to ``can_hear`` if recovery fails only for nodes that the leader of the user's model leaves out."""
    recovery = shown.violated.get("recovery")
    if recovery is None or recovery.trace is None or not is_user_class(type(shown.model)):
        return
    from conclave.explaining.advice.members import left_out_nodes

    trace = recovery.trace
    if names := [node_name(trace.model, node, trace.initial) for node in left_out_nodes(trace)]:
        yield f"if the cluster has removed {join_with_and(names)}, say so in can_hear: conclave help can_hear"


def _other_runs(args: argparse.Namespace, shown: Run, printed: Collection[str]) -> Iterator[str]:
    """Yield a command for each line of a failed property whose counterexample is not printed."""
    with_runs, drawn = counterexamples(shown, args.all, printed)
    hidden = {one.property for one in with_runs[len(drawn) :] if one.counterexamples is None}
    names = [one.property for one in shown.verdicts if one.property in hidden and one.outcome is not Outcome.UNKNOWN]
    joined = joined_violations(shown.verdicts, minor_properties(shown.model, args.property))
    for line in [*([name] for name in names if name not in joined), [name for name in names if name in joined]]:
        if line:
            yield f"for {join_with_and(line)}: {run_command(args, line)}"


def _wider_checks(args: argparse.Namespace, result: Run, shown: Run) -> Iterator[str]:
    yield from _further_faults(args, result)
    yield _wider_limits(args, shown)


def replay_command(violation: Verdict, arguments: list[str], has_all_steps: bool) -> str:
    """Return the command that asks about a counterexample or, if there is no question, shows all its values."""
    assert violation.trace is not None
    if violation.next_question and not Traits.of(violation.trace.model).holds_objects:
        question = violation.next_question
        option = [f"--why={question}"] if question.startswith("-") else ["--why", question]
        return printable(command_line("replay", *arguments, *option))
    return "" if has_all_steps else f"to see each step with its values: {command_line('replay', *arguments, '--all')}"


def _further_faults(args: argparse.Namespace, result: Run) -> Iterator[str]:
    """Propose the faults that the proofs leave out."""
    from conclave.hints.faults.untried import untried_in

    untried = untried_in(result)
    if untried is None:
        return
    finding = untried.text if args.verbose or args.all else untried.summary
    if command := untried.command("run", args.model, args.parameters, options_to_repeat(args)):
        yield f"{finding}: {command}"
        finding = "to try one fault of each kind"
    if untried.is_faultless:
        selection = [word for name in args.property for word in ("--property", name)]
        yield f"{finding}: {command_line('faults', args.model, *args.parameters, *selection)}"
    elif not command:
        yield untried.text


def _wider_limits(args: argparse.Namespace, result: Run) -> str:
    cutoffs = (cutoff for verdict in result.bounded.values() for cutoff in verdict.bounded_by)
    widenable = [cutoff for cutoff in cutoffs if cutoff.can_be_widened and args.engine != EVERY_N]
    reached = max([args.wider, *(verdict.widening for verdict in result.bounded.values())])
    if reached < MAX_WIDER and not all(cutoff.is_widest for cutoff in widenable):
        changes = {"wider": min(FACTORS[0] * reached, MAX_WIDER)}
    elif result.bounded and args.races is not None:
        changes = {"races": args.races + 1}
    elif widenable:
        return f"{BOUNDED_SIGN} says nothing beyond the limits on its line, and no --wider searches further"
    else:
        return ""
    options = options_to_repeat(argparse.Namespace(**vars(args) | changes))
    command = command_line("run", args.model, *args.parameters, *options)
    return f"to search beyond the limits of {BOUNDED_SIGN}: {command}"
