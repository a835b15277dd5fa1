"""``conclave replay [FILE] [MODEL] [name=value ...]``: is a saved run, or the last one, still a counterexample?

Start with ``_replay``. It reads the run from a file or from ``refuting/saved/last_run.py``, binds the model with the
saved parameters and the user's changes, and has ``refuting/saved/replaying.py`` take the steps. These keep their order,
so that a question with a step's number means what the user has seen. There is no search.
"""

import argparse
import json
import os
import sys
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING

from conclave.base.commands import command_line
from conclave.base.deadline import Deadline
from conclave.base.errors import UsageError
from conclave.base.extras import extra
from conclave.command.ask_why import answer_questions, parse_questions, print_replies, replies_as_dict
from conclave.command.choose_variables import add_variable_options, check_attributes, parse_choice, with_choice
from conclave.command.common import EXIT_FAILED, EXIT_OK, EXIT_USAGE, Subcommands, add_why, parse_seconds
from conclave.command.write_reports import announce_report, check_targets, write_run

if TYPE_CHECKING:
    from conclave.language.model import Model
    from conclave.refuting.saved.replaying import Replayed
    from conclave.refuting.saved.saved_run import SavedRun
    from conclave.semantics.results.verdict import Verdict


def add_to(commands: Subcommands) -> None:
    command = commands.add_parser(
        "replay",
        help="replay a counterexample after a change, or ask it a question",
        description="Replay the last counterexample of conclave run in this folder, or one that --save has written, "
        "in the model or program as it is today.",
        epilog="Exit status: 1 if the run is still a counterexample, or if that is unknown; "
        "2 if it does not fit the model any more; 0 if it is no violation, or if the given parameters rule it out.",
    )
    command.add_argument(
        "file", nargs="?", metavar="FILE.json", help="the saved run (default: the last counterexample of this folder)"
    )
    command.add_argument(
        "changes", nargs="*", default=[], metavar="MODEL|name=value", help="another model, and other parameters"
    )
    command.add_argument("--all", action="store_true", help="print the counterexample step by step")
    add_why(command)
    command.add_argument(
        "--seconds", type=parse_seconds, metavar="S", help="time limit in seconds for --why and --show"
    )
    command.add_argument("--memory", metavar="SIZE", help="memory limit for --why and --show, such as 2G")
    command.add_argument("--json", action="store_true", help="print the result as JSON")
    command.add_argument("--diagram", action="store_true", help="print a sequence diagram")
    add_variable_options(command)
    command.add_argument("--report", metavar="FILE.html", help="write a page that plays the counterexample")
    command.set_defaults(action=run)


def run(args: argparse.Namespace) -> int:
    from conclave.explaining.expression_limits import limiting_expressions
    from conclave.semantics.requests.memory_limit import default_memory, parse_memory

    with limiting_expressions() as limits:
        limits.deadline = Deadline(args.seconds)
        limits.memory = parse_memory(args.memory) if args.memory else default_memory()
        return _replay(args)


def _replay(args: argparse.Namespace) -> int:
    from conclave.command.as_json import verdict_as_dict
    from conclave.command.terminal import wrap_text
    from conclave.explaining.shrinking.simplification import simplify_traces, sliced
    from conclave.language.parameter_text import (
        format_title,
        instantiate,
        parameters_from_table,
        parse_parameters,
        shown_parameters,
    )
    from conclave.refuting.saved.fitting import MISFIT, why_misfit
    from conclave.refuting.saved.migrating import migrated
    from conclave.refuting.saved.replaying import replay_saved
    from conclave.refuting.saved.revisions import with_revisions
    from conclave.semantics.results.verdict import Outcome, Run

    check_targets(args)
    file, changes = _file_and_changes(args)
    saved = _read(file)
    own_name = with_revisions(saved.model, saved.revisions)
    name = changes.pop(0) if changes and "=" not in changes[0] else own_name
    cls = _model_class(name, is_of_last_run=file is None and name == own_name)
    parse_parameters(cls, changes)  # raises if one is invalid
    typed = dict(change.split("=", 1) for change in changes)
    texts = saved.parameters_for(cls) | typed
    model = instantiate(cls, parameters_from_table(cls, texts))
    questions = parse_questions(args.why, model)
    choice = parse_choice(args, model)

    saved = migrated(model, saved)
    replayed = replay_saved(model, saved)
    found = () if replayed.verdict is None else (replayed.verdict.revise_search(keeps_order=True),)
    result = Run(model if not found else replayed.followed.trace.model, name, shown_parameters(model), found)
    verdict = next(iter(simplify_traces(result, explain=()).verdicts), None)
    if verdict is not None:
        verdict = sliced(result, verdict)
        result = with_choice(replace(result, verdicts=(verdict,)), choice)
        verdict = result.verdicts[0]
    replies = answer_questions(questions, _undecided(saved, replayed) if verdict is None else verdict)
    misfit = why_misfit(model, saved, replayed)
    reason = misfit or replayed.reason
    if misfit:
        answer = MISFIT
    elif verdict is None:
        answer = "unknown" if replayed.is_unknown else "not violated by this run"
    else:
        answer = "still violated" if verdict.outcome is Outcome.VIOLATED else verdict.outcome.value

    title = format_title(name, {**result.parameters, **typed})
    if args.json:
        data = {"model": name, "parameters": result.parameters, "property": saved.property, "result": answer}
        details = {"reason": reason, "verdict": None if verdict is None else verdict_as_dict(verdict)}
        print(json.dumps(data | details | replies_as_dict(replies), indent=2))
    elif verdict is not None:
        is_known = (
            file is None and bool(args.why) and not (args.changes or args.file or args.all or args.diagram or choice)
        )
        print(f"{title}\n\n{_violation_text(args, verdict, f'{saved.property}: {answer}', has_run=not is_known)}")
    else:
        saving = ["--save", file] if misfit and file else []
        search = command_line("run", name, result.parameters, "--property", saved.property, *saving)
        causes = _causes_of_misfit(cls, saved) if misfit else []
        lines = "\n".join(wrap_text(line, "  ") for line in [reason, *causes])
        print(f"{title}\n\n{saved.property}: {answer}\n{lines}\n\nto check all runs: {search}")
    if not args.json:
        print_replies(replies, args.all, [*filter(None, [args.file]), *args.changes])

    if verdict is not None:
        write_run(args, result)
        announce_report(args)
        check_attributes(choice, result)
    elif args.report:
        print(f"conclave: no counterexample to write into {args.report}", file=sys.stderr)

    if misfit:
        return EXIT_USAGE
    return EXIT_FAILED if found or replayed.is_unknown else EXIT_OK


def _causes_of_misfit(cls: type[Model], saved: SavedRun) -> list[str]:
    from conclave.loading.corrections import corrections_of

    fixes = [str(fix) for fix in corrections_of(cls, saved.saved_with) if fix.changes_steps]
    return [*fixes, "a fix has that effect, but so may any other change: only a search tells whether the bug is gone"]


def _file_and_changes(args: argparse.Namespace) -> tuple[str | None, list[str]]:
    """The first argument is no saved run if it is an assignment, or the file of a model."""
    from conclave.refuting.saved.saved_run import is_model_file

    first = args.file
    if first is None:
        return None, []
    is_assignment = "=" in first and not first.endswith(".json") and not os.path.exists(first)
    if is_assignment or is_model_file(first):
        return None, [first, *args.changes]
    return first, [*args.changes]


def _read(file: str | None) -> SavedRun:
    from conclave.refuting.saved.last_run import read_last_run
    from conclave.refuting.saved.saved_run import read_saved_run

    return read_last_run() if file is None else read_saved_run(Path(file))


def _model_class(name: str, is_of_last_run: bool) -> type[Model]:
    from conclave.loading.find_model import find_model

    try:
        return find_model(name)
    except UsageError as error:
        if not is_of_last_run:
            raise
        remedy = "if the model has moved, name it: conclave replay MODEL.py"
        raise UsageError(f"the last counterexample of this folder is of {name}, but {error}\n    {remedy}") from None


def _undecided(saved: SavedRun, replayed: Replayed) -> Verdict | None:
    """Questions need only the steps, even if it takes a search to tell whether these are a counterexample."""
    from conclave.semantics.results.engine_names import REPLAY
    from conclave.semantics.results.verdict import Outcome, Verdict
    from conclave.semantics.traces.absolute_counters import with_absolute_counters

    if not replayed.is_unknown or replayed.followed.obstacle:
        return None
    return Verdict(saved.property, Outcome.UNKNOWN, "", REPLAY, trace=with_absolute_counters(replayed.followed.trace))


def _violation_text(args: argparse.Namespace, verdict: Verdict, answer: str, has_run: bool) -> str:
    """Format the answer of a replay, the run if the reader has not just seen it, and a question."""
    from conclave.command.next_step import replay_command
    from conclave.command.show import PARAGRAPH, counterexample_text, violations_text
    from conclave.command.show_verdicts import mark
    from conclave.command.terminal import labeled, wrap_text
    from conclave.command.verdict_meanings import meaning_of_violation
    from conclave.semantics.results.verdict import Outcome

    is_violated = verdict.outcome is Outcome.VIOLATED
    meaning = meaning_of_violation(verdict) if is_violated else ""
    parts = [wrap_text(f"{answer}; {meaning}" if meaning else answer, f"{mark(verdict.outcome)} ")]
    if has_run and is_violated and not args.all:
        parts.append(counterexample_text(verdict, args.diagram))
    elif has_run:
        parts.append(violations_text([verdict], args.all, args.diagram))
    if not args.why:
        arguments = [*filter(None, [args.file]), *args.changes]
        with extra("the next command"):
            parts.append(labeled("next", replay_command(verdict, arguments, has_all_steps=args.all)))
    return PARAGRAPH.join(filter(None, parts))
