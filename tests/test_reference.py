"""docs/reference.md: all commands and all names in ``conclave``, in the words of the code.

``python -m tests.test_reference`` writes it anew.
"""

from __future__ import annotations

import argparse
from collections.abc import Mapping
from pathlib import Path

from conclave.command import public_names
from conclave.command.main import build_parser
from conclave.command.manual.names import TOPICS, docstring_of, usage_of

PAGE = Path(__file__).parent.parent / "docs" / "reference.md"


def index_text(commands: Mapping[str, str]) -> str:
    """Return ``docs/reference.md``. ``commands`` has the summary of each command."""
    lines = [
        "# All commands and names",
        "",
        "`conclave COMMAND --help` lists the options of a command, and `conclave run --help-all` the rarer ones. "
        "You import the names below from `conclave`. "
        "[The guide](language.md) introduces most, and `conclave help NAME` shows the arguments and an example.",
        "",
        "## Commands\n",
        *(f"- `conclave {name}`: {summary}" for name, summary in commands.items()),
    ]
    for topic, names in TOPICS.items():
        lines.append(f"\n## {topic}\n")
        lines += [f"- `{usage_of(name)}`: {docstring_of(name).paragraphs[0]}" for name in names.split()]
    return "\n".join([*lines, ""])


def page() -> str:
    top, _ = build_parser()
    (commands,) = (one for one in top._actions if isinstance(one, argparse._SubParsersAction))
    return index_text({action.dest: action.help for action in commands._choices_actions})


def test_each_name_has_one_topic() -> None:
    assert sorted(" ".join(TOPICS.values()).split()) == sorted(public_names.__all__)


def test_the_reference_is_complete() -> None:
    assert PAGE.read_text() == page(), "write it anew: python -m tests.test_reference"
    assert ": \n" not in page(), "a name without a word about it"


if __name__ == "__main__":
    PAGE.write_text(page())
