"""``conclave completion SHELL``: print the shell code that enables tab completion.

To complete a word, the shell runs ``conclave`` with ``_ARGCOMPLETE`` set, which leads to ``complete``.
"""

import argparse
from collections.abc import Iterable, Mapping
from contextlib import suppress
from typing import Any

from conclave.base.errors import ConclaveError
from conclave.command.common import EXIT_OK, Subcommands


def add_to(commands: Subcommands) -> None:
    command = commands.add_parser(
        "completion",
        help="make the tab key complete commands, in bash, zsh or fish",
        description="Print what a shell has to run so that the tab key completes commands of Conclave.",
        epilog='In ~/.bashrc: eval "$(conclave completion bash)"; in ~/.zshrc, after compinit, the same with zsh; '
        "in ~/.config/fish/config.fish: conclave completion fish | source",
    )
    command.add_argument("shell", choices=("bash", "zsh", "fish"))
    command.set_defaults(action=run)


def run(args: argparse.Namespace) -> int:
    import argcomplete

    print(argcomplete.shellcode(["conclave"], shell=args.shell))
    return EXIT_OK


def complete(parser: argparse.ArgumentParser, commands: Mapping[str, argparse.ArgumentParser]) -> None:
    """Print the completions for the shell and exit."""
    import argcomplete

    completers = {"model": _models, "old": _models, "new": _models, "suites": _suites, "parameters": _parameters}
    for command in commands.values():
        for action in command._actions:
            if action.dest in completers:
                action.completer = completers[action.dest]  # type: ignore[attr-defined]
    argcomplete.autocomplete(parser)


def _models(prefix: str, **_: Any) -> Iterable[str]:
    from argcomplete.completers import FilesCompleter

    from conclave.loading.find_model import shipped_mistakes, shipped_models

    return [*shipped_models(), *shipped_mistakes(), *FilesCompleter(["py"])(prefix)]


def _suites(prefix: str, **_: Any) -> Iterable[str]:
    from argcomplete.completers import FilesCompleter

    from conclave.regression.suites.suite import suite_files

    return [*(file.stem for file in suite_files()), *FilesCompleter(["toml"])(prefix)]


def _parameters(parsed_args: argparse.Namespace, **_: Any) -> Iterable[str]:
    from conclave.loading.find_model import find_model

    model = getattr(parsed_args, "model", None) or getattr(parsed_args, "new", None)
    if model:
        with suppress(ConclaveError):
            return [f"{name}=" for name in find_model(model).declared_parameters]
    return []
