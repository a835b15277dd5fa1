"""``conclave run MODEL [name=value ...]``: check one configuration. ``run_grid.py`` has ranges and several models.

Start with ``run``. It finds and binds the model, makes a ``Request`` of the command line, and hands that to
``checking/run_engine.py``. Then it adds hints, simplifies the counterexamples, writes the reports, and has ``show.py``
print the result. Engines and output formats declare their own options, which are only collected here. The exit status
is 0 only if all that was asked holds and nothing was interrupted; with ``--require-proof``, only without a ◐.

For example, ``conclave run heartbeat.py n=3 crashes=1 --seconds 60`` binds ``Heartbeat(n=3, crashes=1)``, and asks the
engine ``auto`` about all its properties within a minute. Uniqueness is violated, so the status is 1.
"""

import argparse
import json
import shlex
import sys
import time
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any

from conclave.base.commands import command_line
from conclave.base.deadline import Cause, Deadline, GaveUp, deferring_first_ctrl_c, time_limit
from conclave.base.errors import UsageError
from conclave.base.extras import extra
from conclave.base.outputs import FileKind
from conclave.base.stopwatch import activity, recording_activities
from conclave.checking.engine import engines, has_bdd_library
from conclave.checking.run_engine import run_engine
from conclave.command.choose_variables import add_variable_options, check_attributes, parse_choice, with_choice
from conclave.command.common import (
    Subcommands,
    add_table,
    add_verbose,
    add_why,
    exit_status,
    parse_seconds,
    parse_table,
)
from conclave.command.since_last import PreviousCheck, add_watch, summarize
from conclave.command.write_reports import (
    add_outputs,
    announce_report,
    check_targets,
    with_example,
    write_file,
    write_run,
)
from conclave.explaining.expression_limits import ExpressionLimits, expression_limits, limiting_expressions
from conclave.language.classes.marks import MEASURE, marked_names
from conclave.language.formulas.formula import is_ltl
from conclave.language.lemmas import has_dedicated_lemma, lemmas_for
from conclave.language.model import Model
from conclave.language.parameter_text import shown_parameters, typed_title
from conclave.language.properties import NO_MODEL_ERROR, Scope
from conclave.language.timeouts.parameters import start_window
from conclave.language.timeouts.timing import timing_of
from conclave.language.timeouts.waits import has_drifting_timers
from conclave.questions.extras import with_extra, with_overtime
from conclave.questions.simplest import is_timed_run
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.property_selection import select_properties
from conclave.semantics.requests.request import Option, Request
from conclave.semantics.results.election_properties import STABILITY
from conclave.semantics.results.engine_names import AUTO, BDD, EVERY_N, EXPLORER, POR
from conclave.semantics.results.notes import DetailNote, TimeNote, time_note
from conclave.semantics.results.verdict import UNIQUENESS, Outcome, Run, Verdict
from conclave.semantics.traces.trace import Trace
from conclave.semantics.traces.trace_text import join_with_or
from conclave.workers.log import PlanEntry, recording

if TYPE_CHECKING:
    from conclave.command.ask_why import Replies
    from conclave.command.progress import ProgressDisplay

NAME = "run"

_EVERYDAY_OPTIONS = {
    "what to check": ("--property", "--count-messages", "--require-proof", "--watch"),
    "how far to search": ("--seconds", "--memory", "--wider", "--settled", "--engine"),
    "what to print": ("--all", "--why", "--show", "--hide", "--counterexamples", "--verbose", "--json"),
    "what to write": ("--picture", "--report", "--save"),
}


def add_to(commands: Subcommands) -> None:
    command = commands.add_parser(
        NAME,
        help="check one configuration of a model",
        description="Check one configuration of a model, an actor or a program. With ranges, such as n=2..5 or "
        "period=100..400:50, check each combination. With several models, compare them in one table.",
        usage="%(prog)s model ... [name=value ...] [options]",
        epilog="Example: conclave run bully n=3 crashes=1 restarts=1\n\n"
        "--help-all also lists the engines, their options, and the rarer options.",
        everyday=_EVERYDAY_OPTIONS,
    )

    add_table(command)
    command.add_argument(
        "--property", action="append", default=[], metavar="NAME", help="check this property only (may be repeated)"
    )
    command.add_argument("--seconds", type=parse_seconds, metavar="S", help="time limit, such as 90 (seconds) or 10m")
    command.add_argument("--memory", metavar="SIZE", help="memory limit, such as 2G (default: most of the free memory)")
    command.add_argument("--threads", type=int, metavar="K", help="threads of the search (default: all cores)")
    command.add_argument(
        "--bounded", action="store_true", help="ask about the bounded model alone: do not look beyond its horizon"
    )
    command.add_argument(
        "--wider",
        type=int,
        default=1,
        metavar="K",
        help="search K times the limits of a ◐, however long that takes",
    )
    command.add_argument(
        "--races", type=int, metavar="K", help="with durations: settle for the runs with up to K races (◐)"
    )
    command.add_argument(
        "--settled",
        action="store_true",
        help="with durations: skip the cold start, and begin with a leader in office (◐)",
    )
    command.add_argument("--require-proof", action="store_true", help="fail if a property holds only within limits (◐)")
    _add_engine_options(command)

    command.add_argument(
        "--plan", action="store_true", help="list the searches of the check, and which one set each mark"
    )
    command.add_argument("--json", action="store_true", help="print the result as JSON")
    command.add_argument(
        "--all", action="store_true", help="print all counterexamples, step by step, and all verdicts and statistics"
    )
    command.add_argument(
        "--counterexamples",
        type=int,
        metavar="K",
        help="show up to K counterexamples that use different rules or faults",
    )
    command.add_argument(
        "--diagram",
        action="store_true",
        help="draw a counterexample as a sequence diagram, also where steps are listed",
    )
    add_variable_options(command)
    add_why(command)
    command.add_argument(
        "--debug", action="store_true", help="for an Actor: replay the first counterexample under Python's debugger"
    )
    command.add_argument("--save", metavar="FILE.json", help="save the first counterexample, for conclave replay")
    add_verbose(command, "print all verdicts, sizes and statistics, and on standard error what runs when")
    add_watch(command)
    add_outputs(command, "of_run")
    command.set_defaults(action=run)


def _add_engine_options(command: argparse.ArgumentParser) -> None:
    """Add ``--engine``, and the options of the engines, grouped by the engines that accept them."""
    summaries = "\n".join(f"{name:<9}  {engine.summary}" for name, engine in engines().items())
    command.add_argument_group("engines", summaries).add_argument(
        "--engine",
        choices=tuple(engines()),
        metavar="NAME",
        help="the method of checking (default: auto; see conclave help engines)",
    )

    groups: dict[str, Any] = {}
    for option, names in _engine_options().items():
        title = f"for --engine {join_with_or(names)}"
        if title not in groups:
            groups[title] = command.add_argument_group(title)
        _add_option(groups[title], option)


def _engine_options() -> dict[Option[Any], list[str]]:
    """Map each engine option to the names of the engines that accept it."""
    accepted_by: dict[Option[Any], list[str]] = {}
    for name, engine in engines().items():
        for option in engine.options:
            accepted_by.setdefault(option, []).append(name)
    return accepted_by


def _add_option(command: Any, option: Option[Any]) -> None:
    """Add an engine option. If it is not given, it is absent from the namespace."""
    if option.parse is None:
        command.add_argument(option.flag, action="store_true", default=argparse.SUPPRESS, help=option.help)
    else:
        command.add_argument(
            option.flag, type=option.parse, metavar=option.metavar, default=argparse.SUPPRESS, help=option.help
        )


type _Times = tuple[Sequence[PlanEntry], Mapping[str, float], float]
"""The searches so far, the seconds of each other activity, and the seconds in all."""


def run(args: argparse.Namespace) -> int:
    """Check the configuration, print the tables of ``--plan`` if they are asked for, and return the exit status."""
    begun = time.perf_counter()
    results: list[Run] = []
    with recording() as entries, recording_activities() as activities, limiting_expressions() as limits:

        def times() -> _Times:
            seconds = {name: lap.seconds for name, lap in activities.items()}
            return entries, {"start-up": begun - args.started, **seconds}, time.perf_counter() - args.started

        status = _check_and_print(args, limits, results.append, times)
    if args.plan:
        from conclave.command.show_plan import marks_table, plan_table, reductions_table

        tables = plan_table(*times()), reductions_table(entries), *map(marks_table, results)
        print("\n" + "\n\n".join(filter(None, tables)), file=sys.stderr if args.json else sys.stdout)
    return status


def _check_and_print(
    args: argparse.Namespace, limits: ExpressionLimits, on_result: Callable[[Run], None], times: Callable[[], _Times]
) -> int:
    """Load the model, check it, complete the result, and write it out. Return the exit status."""
    from conclave.base.cache import last_run_path
    from conclave.command.progress import load_kernels, progress_display
    from conclave.language.parameter_text import instantiate, parse_parameters
    from conclave.loading.find_model import find_model, violated_by_mistake
    from conclave.refuting.first_runs.acceptance import Acceptance
    from conclave.semantics.requests.memory_limit import default_memory, parse_memory
    from conclave.workers.runner import Runner

    deadline = Deadline(args.seconds)
    check_targets(args)
    memory = parse_memory(args.memory) if args.memory else default_memory()

    try:
        with time_limit(deadline), activity("loading"):
            grids = parse_table(args)
            if not grids:
                model = find_model(args.model)
                bound = instantiate(model, parse_parameters(model, args.parameters))
    except GaveUp as problem:
        raise UsageError(f"{problem}, while {args.model} was being loaded; give more with --seconds") from None

    options = {option.name: getattr(args, option.name) for option in _engine_options() if hasattr(args, option.name)}
    if grids:
        from conclave.command.run_grid import run_grid

        return run_grid(args, grids, options)
    if options.get("certificate"):
        _choose_for_certificate(args, bound)
    limits.deadline = deadline
    limits.memory = memory
    questions = []
    with deadline.paused():  # trying out a slow expression must not cost the search its time
        choice = parse_choice(args, bound)
        if args.why:
            from conclave.command.ask_why import answer_questions, parse_questions

            questions = parse_questions(args.why, bound)
    debugger = None
    if args.debug:
        from conclave.semantics.traces.replayer import Replayer

        debugger = Replayer.of(bound).debugger()

    def prepare_search() -> None:
        """Loading the kernels may mean compiling them, which does not count against --seconds."""
        with deadline.paused(), activity("loading"):
            load_kernels(quiet=args.json)

    properties = tuple(args.property) or violated_by_mistake(model)
    with progress_display(
        quiet=args.json,
        everything=args.all,
        diagram=args.diagram,
        choice=choice,
        verbose=args.verbose,
        is_accepted=Acceptance(bound, properties).is_certain,
    ) as display:
        request = Request(
            model=bound,
            name=args.model,
            properties=properties,
            memory=memory,
            deadline=deadline,
            threads=args.threads,
            options=options,
            is_bounded=args.bounded,
            wider=args.wider,
            races=args.races,
            is_settled=args.settled,
            on_progress=display.watch,
            on_verdict=display.on_verdict,
            on_easier_answer=display.on_easier_answer,
            before_search=prepare_search,
            is_single=True,
            is_interactive=not args.json,
            wants_proof=args.require_proof,
            may_fork=True,
        )
        if args.counterexamples is not None:
            from conclave.explaining.several.listing import validate_count

            validate_count(request, args.engine or AUTO, args.counterexamples)
        # The result for a script must not depend on earlier checks, and the last run may lie outside a chosen scope.
        if not (args.json or args.settled or args.bounded) and last_run_path(request.name).exists():
            from conclave.command.last_failure import try_last_failure

            request = request.with_tactics(last_failure=try_last_failure(request, args.engine or AUTO))
        runner = Runner(request)
        with runner.in_charge():
            result = run_engine(request, args.engine or AUTO)
        if request.properties and not args.property and result.has_only_proofs:
            # The known mistake does not show, so this is a model like any other.
            request = request.for_properties(())
            runner = Runner(request)
            with runner.in_charge():
                result = run_engine(request, args.engine or AUTO)

    with display.showing_marks(result):
        result = _with_extras(args, request, display, result)
    result = _with_total_time(with_choice(result, choice), time.perf_counter() - args.started)

    on_result(result)
    limits.is_interrupted |= result.interrupted
    PreviousCheck(args.last).report_changes({result.title: summarize(result)})
    try:
        with runner.in_charge():
            printed = display.standing(result)
            first = _first_shown_verdict(result, printed)
            answer = partial(answer_questions, questions, first, result.verdicts) if questions else None
            on_time = _on_time(request, result, times())
            kept = _keep_for_replay(result, first)
            result = _print_with_advice(args, request, result, printed, answer, kept, on_time)
    finally:  # write the files even if the reader of the output has left
        result = with_example(args, request, result, choice)
        write_run(args, result)
        if args.save:
            save_counterexample(result, args.save)
    announce_report(args, result)
    check_attributes(choice, result)
    if debugger is not None:
        _debug(result, debugger)

    result = replace(result, interrupted=result.interrupted or limits.is_interrupted)
    return exit_status(result.statuses(args.require_proof))


def _choose_for_certificate(args: argparse.Namespace, model: Model) -> None:
    """Fill in the property and an engine that can certify it, unless the user has named them."""
    selection = select_properties(model, args.property)
    if not args.property:
        names = [prop.name for prop in selection.properties]
        args.property = [UNIQUENESS] if UNIQUENESS in names else names[:1] or [NO_MODEL_ERROR.name]
        selection = select_properties(model, args.property)
    needs_ranking = selection.temporal and has_bdd_library() and not timing_of(model).has_durations
    args.engine = args.engine or (BDD if needs_ranking else "induction")


def _with_extras(args: argparse.Namespace, request: Request, display: ProgressDisplay, result: Run) -> Run:
    """Add what the lines of the verdicts and the counterexample show. The advice comes after these."""
    result = with_extra("the hints", partial(_add_hints, args, request), request, result)
    if request.options.get("count_messages"):
        from conclave.checking.quantitative.textbook_count import with_textbook_count

        result = with_extra("the textbook's count", with_textbook_count, request, result)
    if any(verdict.trace is not None or verdict.failover for verdict in result.verdicts):
        simplify = partial(_simplify_counterexamples, args, display=display, deadline=request.deadline)
        result = with_extra("the shrinking of the counterexamples", simplify, request, result, is_timed=False)
    failover = partial(_add_isolated_failover, args, request)
    result = display.with_printed(with_extra("the time without a working leader", failover, request, result))
    if args.counterexamples is not None:
        further = partial(_add_further_counterexamples, args, request, display)
        result = with_extra("the further counterexamples", further, request, result, is_timed=False)
    return result


def _add_hints(args: argparse.Namespace, request: Request, result: Run) -> Run:
    """Add what helps the author, such as that a parameter has no effect, or which capacity a link needs."""
    from conclave.hints.idle_parameters import with_idle_parameters

    result = with_idle_parameters(result)
    if any(verdict.overflow for verdict in result.verdicts) and not result.interrupted:
        from conclave.checking.sizing import suggest_sizes

        result = suggest_sizes(request, result)
    if STABILITY in request.selection.names:
        from conclave.explaining.deposals import with_deposals

        result = with_deposals(request, result)
    if args.engine in (None, AUTO, EXPLORER):
        result = _suggest_every_n(args, request, result)
    return result


def _add_isolated_failover(args: argparse.Namespace, request: Request, result: Run) -> Run:
    """Add the longest time without a working leader while a fault isolates a node.

    Other engines find no failover time, and a check without such a fault should not pay for the import.
    """
    if args.engine not in (None, AUTO, EXPLORER, POR) or not timing_of(request.model).has_durations:
        return result
    from conclave.language.isolation import isolating_faults

    if not isolating_faults(request.model):
        return result
    from conclave.checking.isolated_failover import with_isolated_failover

    return with_isolated_failover(request, result)


@activity("counterexamples")
def _simplify_counterexamples(
    args: argparse.Namespace, result: Run, display: ProgressDisplay, deadline: Deadline
) -> Run:
    """Simplify the counterexamples. Explaining one is slow, so only those that will be output are explained."""
    from conclave.command.reports.output import output_formats
    from conclave.command.show import counterexamples
    from conclave.explaining.shrinking.simplification import simplify_traces, without_doubt_at_dead_end

    explain = None
    is_listed = args.counterexamples is not None and args.property
    if not (args.all or args.json or is_listed or any(getattr(args, output.name, None) for output in output_formats())):
        _, shown = counterexamples(result, everything=False, printed=display.standing(result))
        explain = [*(verdict.property for verdict in shown), *display.printed]

    finished = display.finished(result)
    if explain is not None and not args.save:
        finished |= {one.property for one in result.verdicts if is_timed_run(one) and one.property not in explain}
    rest = replace(result, verdicts=tuple(one for one in result.verdicts if one.property not in finished))
    rest = simplify_traces(rest, explain, deadline)
    simplified = {verdict.property: verdict for verdict in rest.verdicts}
    verdicts = tuple(simplified.get(one.property, one) for one in result.verdicts)
    return without_doubt_at_dead_end(replace(rest, verdicts=verdicts))


def _first_shown_verdict(result: Run, printed: Mapping[str, Verdict]) -> Verdict | None:
    """Return the verdict whose run the output shows first."""
    if not printed and not any(one.trace is not None or one.counterexamples for one in result.verdicts):
        return None
    from conclave.command.show import counterexamples

    _, shown = counterexamples(result, everything=False, printed=printed)
    listed = (one.counterexamples.found[0].verdict for one in result.verdicts if one.counterexamples)
    return next(iter([*printed.values(), *listed, *shown, *result.with_traces]), None)


def _keep_for_replay(result: Run, first: Verdict | None) -> Verdict | None:
    """Keep the counterexample that is shown for ``conclave replay``, and return its verdict if that succeeds."""
    if first is None:
        return None
    from conclave.refuting.saved.last_run import keep_last_run

    with extra("the run for conclave replay"):
        return first if keep_last_run(result, first) else None
    return None


def _add_further_counterexamples(
    args: argparse.Namespace, request: Request, display: ProgressDisplay, result: Run
) -> Run:
    """List the counterexamples to the properties that the user has named, or else to the one that is shown."""
    from conclave.command.show import counterexamples
    from conclave.explaining.several.listing import with_counterexamples

    names = None
    if not (args.all or args.property):
        _, shown = counterexamples(result, everything=False, printed=())
        names = [*display.printed] or [verdict.property for verdict in shown]
    try:
        return with_counterexamples(request, result, args.counterexamples, names)
    finally:
        display.end()


def save_counterexample(result: Run, file: str) -> None:
    from conclave.command.show import counterexamples
    from conclave.refuting.saved.saved_run import has_counterexample, save

    _, shown = counterexamples(result, everything=False, printed=())
    if shown and has_counterexample(shown[0]):
        if write_file(file, save(result, shown[0]).text(Path(file).parent), FileKind.SAVED_RUN):
            command = command_line("replay", Path(file))
            print(f"saved the counterexample to {shown[0].property}: {command}", file=sys.stderr)
    else:
        print(f"conclave: no counterexample to write into {file}", file=sys.stderr)


def _debug(result: Run, debugger: Callable[[Trace], None]) -> None:
    from conclave.command.show import counterexamples

    _, shown = counterexamples(result, everything=False, printed=())
    for verdict in shown:
        assert verdict.trace is not None
        debugger(verdict.trace)


def _suggest_every_n(args: argparse.Namespace, request: Request, result: Run) -> Run:
    """Add a note that suggests ``--engine every-n`` if the model has lemmas or measures for a property.

    Measures, and lemmas that name one property, are assumed to be meant for the default parameters.
    """
    unproved = [v for v in result.verdicts if v.engine != EVERY_N]
    may_hold = {v.property for v in unproved if v.outcome in (Outcome.HOLDS, Outcome.UNKNOWN)}
    states = [prop for prop in request.selection.states if prop.name in may_hold]
    names = [p.name for p in states if p.scope is Scope.ALWAYS and lemmas_for(request.model, p.name)]
    if shown_parameters(request.model).keys() <= {"n"}:
        names += [p.name for p in states if has_dedicated_lemma(request.model, p.name)]
        if marked_names(type(request.model), MEASURE):
            names += [p.name for p, formula in request.selection.temporal if p.name in may_hold and is_ltl(formula)]

    is_printed = args.verbose or args.all or args.json or args.report
    if not names or not is_printed or start_window(request.model) or has_drifting_timers(request.model):
        return result

    # Translating takes a second or two, and every shipped model that has lemmas passes.
    if type(request.model).__module__.rpartition(".")[0] != "conclave.models":
        from conclave.checking.adapters.every_n.proving import translation_error

        if translation_error(request.model) is not None:
            return result

    from conclave.hints.faults.untried import untried_faults

    untried = untried_faults(request.model, is_for_every_n=True)
    faults = [] if untried is None else untried.added_to([])
    hint = DetailNote(f"to prove it for every n: {shlex.join(['--engine', EVERY_N, '--property', names[0], *faults])}")
    return replace(result, notes=(*result.notes, hint))


def _on_time(request: Request, result: Run, times: _Times) -> list[str]:
    """Return what to add to an unknown if ``--seconds`` has ended the searches. Live runs use up any time."""
    late = next((verdict for verdict in result.verdicts if verdict.cause is Cause.TIME), None)
    if late is None or not request.deadline.is_over or Traits.of(result.model).has_live_runs:
        return []
    from conclave.command.time_spent import time_clauses

    return time_clauses(request.model, late, *times)


@activity("output and advice")
def _print_with_advice(
    args: argparse.Namespace,
    request: Request,
    result: Run,
    printed: Collection[str],
    answer: Callable[[], Replies] | None,
    kept: Verdict | None,
    on_time: Sequence[str],
) -> Run:
    """Return the result with its advice as notes. A reader gets the verdicts before answers and advice."""
    if not args.json:
        _print_result(args, result, printed, None, on_time)
        sys.stdout.flush()

    replies = None
    with extra("the answers to --why"):
        replies = None if answer is None else answer()
    if expression_limits().is_interrupted:
        result = replace(result, interrupted=True)

    known_notes = len(result.notes)
    if not result.has_only_proofs:
        from conclave.explaining.advice.advise import with_advice

        result = with_extra("the advice", partial(with_advice, request), request, result)
    advice = result.notes[known_notes:]

    if args.json:
        _print_result(args, result, printed, replies)
    elif advice:
        from conclave.command.terminal import labeled

        print(labeled("advice", *advice))
    if not args.json:
        from conclave.command.next_step import next_text

        step = ""
        with extra("the next command", Deadline(with_overtime(request.deadline).remaining)):
            step = next_text(args, result, kept, printed)
        if step:
            print(step)
    if replies is not None and not args.json:
        from conclave.command.ask_why import print_replies

        print_replies(replies, args.verbose or args.all)
    return result


@deferring_first_ctrl_c()
def _print_result(
    args: argparse.Namespace,
    result: Run,
    printed: Collection[str],
    replies: Replies | None,
    on_time: Sequence[str] = (),
) -> None:
    if args.json:
        from conclave.command.as_json import run_as_dict

        data = run_as_dict(result)
        if replies is not None:
            from conclave.command.ask_why import replies_as_dict

            data |= replies_as_dict(replies)
        json.dump(data, sys.stdout, indent=2)
        print()
    else:
        from conclave.command.show import show_run
        from conclave.command.show_verdicts import shown_verdicts
        from conclave.command.terminal import labeled

        title = typed_title(args.model, type(result.model), args.parameters, result.parameters)
        show_run(result, args.all, args.diagram, printed, args.property, args.verbose, title, on_time)
        shown = replace(result, verdicts=tuple(shown_verdicts(result, args.property, args.verbose or args.all)))
        if result.empty_uniqueness:
            print(labeled("failed", "nothing puts uniqueness to the test"))
        if shown.bounded and args.require_proof:
            print(labeled("failed", f"--require-proof: no proof without limits for {', '.join(shown.bounded)}"))


def _with_total_time(result: Run, seconds: float) -> Run:
    """Return a result that states this time, in its statistics or in the note that stands in for them."""
    notes = tuple(time_note(seconds, *note.work) if isinstance(note, TimeNote) else note for note in result.notes)
    return replace(result, notes=notes, figures=result.figures and replace(result.figures, total=seconds))
