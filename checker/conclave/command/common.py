"""Exit statuses and arguments shared by the subcommands."""

from typing import Any

EXIT_OK = 0
EXIT_FAILED = 1
EXIT_USAGE = 2
EXIT_BUG = 3
"""All as expected; an unexpected result; a usage error or an invalid model; a bug in Conclave."""


def add_model(command: Any) -> None:
    command.add_argument("model", help="a shipped name (see conclave list), or path/to/file.py:Class")


def add_configuration(command: Any, example: str = "n=4") -> None:
    add_model(command)
    command.add_argument(
        "parameters", nargs="*", default=[], metavar="name=value", help=f"parameters of the model, such as {example}"
    )


def add_cluster(command: Any) -> None:
    command.add_argument(
        "--cluster",
        default="",
        metavar="ADDRESS",
        help="work on all machines of a Ray cluster: auto, local, or its address (see conclave help cluster)",
    )
