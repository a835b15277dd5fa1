"""docs/reference.md: all commands and all names in ``conclave``, in the words of the code.

``python -m tests.test_reference`` writes it anew.
"""

from __future__ import annotations

import argparse
import inspect
import re
from pathlib import Path
from typing import Any

import conclave
from conclave.command import public_names
from conclave.command.main import build_parser

PAGE = Path(__file__).parent.parent / "docs" / "reference.md"

WITHOUT_WORDS = {
    "ANY": "For a network: messages of a link may be reordered.",
    "Bool": "`True` or `False`.",
    "FIFO": "For a network: messages of a link arrive in the order in which they were sent.",
    "UNLIMITED": "As the bound of a fault: it may happen any number of times.",
}
"""Values have no docstrings of their own."""


def summary(name: str, value: Any) -> str:
    """What a name stands for, in a sentence."""
    words = WITHOUT_WORDS.get(name) or (inspect.getdoc(value) or "").partition("\n\n")[0]
    return re.sub(":+$", ".", " ".join(words.split())).replace("``", "`").replace("|", "\\|")


def page() -> str:
    """The whole page."""
    top, _ = build_parser()
    (commands,) = (one for one in top._actions if isinstance(one, argparse._SubParsersAction))
    rows = [f"| `conclave {one.dest}` | {one.help} |" for one in commands._choices_actions]
    names = [f"| `{name}` | {summary(name, getattr(conclave, name))} |" for name in sorted(public_names.__all__)]
    return "\n".join(
        [
            "# All commands and names",
            "",
            "`conclave COMMAND --help` lists the options of a command. The [language](language.md) explains the "
            "names with examples.",
            "",
            "## Commands\n\n| command | |\n| --- | --- |",
            *rows,
            "",
            "## Names in `conclave`\n\n| name | |\n| --- | --- |",
            *names,
            "",
        ]
    )


def test_the_reference_is_complete() -> None:
    assert PAGE.read_text() == page(), "write it anew: python -m tests.test_reference"
    assert "|  |" not in page(), "a name without a word about it"


if __name__ == "__main__":
    PAGE.write_text(page())
