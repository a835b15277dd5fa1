"""docs/reference.md: all commands and all names in ``conclave``, in the words of the code.

``python -m tests.test_reference`` writes it anew.
"""

from __future__ import annotations

import argparse
import ast
import inspect
import re
from pathlib import Path

from conclave.command import as_json, ask_why, public_names
from conclave.command.main import build_parser
from conclave.command.manual.names import TOPICS, index_text

PAGE = Path(__file__).parent.parent / "docs" / "reference.md"


def page() -> str:
    top, _ = build_parser()
    (commands,) = (one for one in top._actions if isinstance(one, argparse._SubParsersAction))
    return index_text({action.dest: action.help for action in commands._choices_actions})


def test_each_name_has_one_topic() -> None:
    assert sorted(" ".join(TOPICS.values()).split()) == sorted(public_names.__all__)


def test_the_keys_of_json_are_documented() -> None:
    """Compare the tables of output.md with the keys in the source, which include those that few runs have."""
    text = PAGE.with_name("output.md").read_text()
    writers = {
        "Keys of a run": [as_json.run_as_dict, as_json._statistics_as_dict, ask_why.replies_as_dict],
        "Keys of a property": [as_json.verdict_as_dict, as_json._clocks_as_dict],
    }
    for heading, functions in writers.items():
        keys = set()
        for node in ast.walk(ast.parse("".join(map(inspect.getsource, functions)))):
            if isinstance(node, ast.AnnAssign | ast.Return) and isinstance(node.value, ast.Dict):
                keys |= {key.value for key in node.value.keys}
            elif isinstance(node, ast.Subscript) and isinstance(node.ctx, ast.Store):
                keys.add(node.slice.value)
        table = text.partition(f"### {heading}\n")[2].partition("\n#")[0]
        first_column = "".join(re.findall(r"^\|([^|]*)\|", table, re.M))
        assert keys and set(re.findall(r"`(\w+)`", first_column)) == keys


def test_the_reference_is_complete() -> None:
    assert PAGE.read_text() == page(), "write it anew: python -m tests.test_reference"
    assert ": \n" not in page(), "a name without a word about it"


if __name__ == "__main__":
    PAGE.write_text(page())
