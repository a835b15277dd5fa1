"""docs/reference.md: all commands and all names in ``conclave``, in the words of the code.

``python -m tests.test_reference`` writes it anew.
"""

from __future__ import annotations

import argparse
from pathlib import Path

from conclave.command import public_names
from conclave.command.main import build_parser
from conclave.command.manual.names import TOPICS, index_text

PAGE = Path(__file__).parent.parent / "docs" / "reference.md"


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
