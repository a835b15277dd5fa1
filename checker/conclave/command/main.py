"""The command ``conclave``: one subcommand per file, errors as messages, exit status 0, 1 or 2."""

from __future__ import annotations

import argparse
import atexit
import contextlib
import errno
import gc
import os
import re
import signal
import sys
from collections.abc import Callable, Sequence
from importlib import import_module
from typing import Any

from conclave.base.deadline import heed_termination
from conclave.base.errors import ConclaveError, ModelMistake, UsageError
from conclave.base.parent import end_with_parent
from conclave.command.common import DEFECT, DIFFERENT, MISTAKE
from conclave.command.defaults import with_defaults
from conclave.command.streams import prepare_streams


class _Parser(argparse.ArgumentParser):
    def __init__(self, **options: Any) -> None:
        super().__init__(allow_abbrev=False, **options)  # --n=3 is not short for --no-lemmas

    def error(self, message: str) -> None:  # type: ignore[override]
        usage = self.format_usage().rstrip()
        if usage.count("\n") > 3:
            usage = f"see {self.prog} --help"
        raise UsageError(f"{message}{self._hint(message)}\n{usage}")

    def _hint(self, message: str) -> str:
        """What was meant, as far as that can be guessed."""
        import difflib

        written = re.match(r"unrecognized arguments: (-[\w-]+)|.*invalid choice: '(.*?)'", message)
        known = [*self._option_string_actions, *(name for one in self._actions for name in one.choices or ())]
        close = difflib.get_close_matches(written[1] or written[2], known, 1, 0.8) if written else []
        if close:
            return f"; did you mean {close[0]}?"
        dashed = re.fullmatch(r"unrecognized arguments: --?(\w+)[= ](\S+)", message)
        return f"; a parameter of a model has no dashes: {dashed[1]}={dashed[2]}" if dashed else ""


_MODULES = {
    "check": "check",
    "run": "run",
    "diff": "diff",
    "new": "new",
    "mutate": "mutate",
    "serve": "serve",
    "explain": "explain",
    "explore": "explore",
    "chance": "chance",
    "graph": "graph",
    "list": "list_models",
    "help": "help",
    "verify-certificate": "verify_certificate",
    "completion": "completion",
}
"""By subcommand, the module of ``conclave.command`` that it is in."""


def parser(command: str = "") -> tuple[argparse.ArgumentParser, dict[str, _Parser]]:
    """The whole command line and that of each command, or of one alone: to import all of them takes a while."""
    top = _Parser(
        prog="conclave",
        description="A model checker in plain Python: every interleaving, every fault, and a shortest counterexample.",
        epilog="Exit status: 0 as expected, 1 not as expected or unknown, 2 error in the command, suite or model, "
        "3 bug in Conclave.",
    )
    if command not in _MODULES:
        from importlib.metadata import version

        top.add_argument("--version", action="version", version=f"conclave {version('conclave')}")
    commands = top.add_subparsers(dest="command", metavar="COMMAND", parser_class=_Parser)
    for name in [command] if command in _MODULES else _MODULES:
        import_module(f"conclave.command.{_MODULES[name]}").add_to(commands)
    return top, commands.choices


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the command with these arguments; the exit status.

    Without any given, it is the command of this process, which has those of the process and ends with it.
    """
    if arguments is not None:
        return _run(arguments, lambda: None)
    if "_ARGCOMPLETE" in os.environ:
        from conclave.command.completion import complete

        complete(*parser())
    prepare_streams()
    heed_termination()
    status = _run(sys.argv[1:], _ignore_interrupts)
    _end_process(status)
    return status


def _run(arguments: Sequence[str], all_is_said: Callable[[], None]) -> int:
    try:
        os.environ.setdefault("OPENBLAS_NUM_THREADS", "1")  # NumPy would start threads that nobody needs
        gc.set_threshold(250_000, 20, 20)  # the many expressions of a model stay: looking for garbage finds little
        chosen = _chosen(arguments)
        if chosen is None:
            return MISTAKE
        status = _acted(chosen, arguments)
        all_is_said()
        sys.stdout.flush()
        return status
    except (UsageError, ModelMistake) as mistake:
        from conclave.runs.words import printable

        print(f"conclave: {printable(str(mistake))}", file=sys.stderr)
        return MISTAKE
    except ConclaveError as defect:
        print(f"conclave: a bug in Conclave, not in your model: {defect}", file=sys.stderr)
        return DEFECT
    except (KeyboardInterrupt, RuntimeError) as problem:
        # in the body of a class, in a module that is being imported, Python makes a RuntimeError of it
        if not isinstance(problem, KeyboardInterrupt) and not isinstance(problem.__cause__, KeyboardInterrupt):
            raise
        all_is_said()
        print("conclave: interrupted", file=sys.stderr)
        return DIFFERENT
    except OSError as problem:
        print(f"conclave: {_told(problem)}", file=sys.stderr)
        return MISTAKE


def _acted(chosen: argparse.Namespace, arguments: Sequence[str]) -> int:
    """Do what was chosen; the exit status."""
    if getattr(chosen, "watch", False):
        from conclave.command.watch import watch

        return watch(chosen, arguments)
    if getattr(chosen, "last", None):  # a watch has started this process
        end_with_parent(os.getppid())
    try:
        return int(chosen.action(chosen))
    except SystemExit:  # no command does so
        raise ModelMistake("the model ends the process", "leave out what calls exit()") from None


def _told(problem: OSError) -> str:
    if problem.errno in (errno.ENOSPC, errno.EDQUOT, errno.EFBIG):
        return f"the output cannot be written: {problem.strerror}; send it elsewhere"
    return f"{problem.filename}: {problem.strerror}" if problem.filename else f"the system refuses: {problem}"


def _chosen(arguments: Sequence[str]) -> argparse.Namespace | None:
    """What the arguments say; None where they name no command, which is answered with help."""
    command = arguments[0] if arguments else ""
    top, commands = parser(command)
    if command in commands:  # options may stand between the model and its parameters
        return with_defaults(commands[command].parse_intermixed_args(_without_dashes(arguments[1:])))
    chosen = top.parse_args(arguments)
    if chosen.command is None:
        top.print_help()
        return None
    return chosen


def _without_dashes(arguments: Sequence[str]) -> list[str]:
    """The same without ``--``, which ends the options: what follows may be a file whose name begins like one."""
    if "--" not in arguments:
        return [*arguments]
    end = arguments.index("--")
    return [*arguments[:end], *(f"./{word}" if word.startswith("-") else word for word in arguments[end + 1 :])]


def _ignore_interrupts() -> None:
    """Ctrl-C from now on changes nothing about the exit status."""
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, signal.SIG_IGN)


def _end_process(status: int) -> None:
    """End this process at once: to take apart all that is in memory first would take 0.03 s."""
    atexit._run_exitfuncs()
    for stream in (sys.stdout, sys.stderr):
        with contextlib.suppress(OSError):  # told before, if it is more than a reader that went away
            stream.flush()
    os._exit(status)


if __name__ == "__main__":
    sys.exit(main())
