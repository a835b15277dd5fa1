"""docs/reference.md: all commands and all names in ``conclave``, in the words of the code.

``python -m tests.test_reference`` writes it anew.
"""

from __future__ import annotations

import argparse
import ast
import inspect
import re
from pathlib import Path
from typing import Any

import conclave
from conclave.command import as_json, ask_why, public_names
from conclave.command.main import build_parser

PAGE = Path(__file__).parent.parent / "docs" / "reference.md"

TOPICS = {
    "Base classes": "Model Election Actor Program Crashes FailureDetector Clocks UnreliableLinks Coordination override",
    "Servers for programs": "RedisServer PostgresServer ZooKeeperServer KubernetesServer Server HttpServer",
    "Parameters and variables": (
        "Param UNLIMITED Var Map Instant START Truncation Timer Party Among Anything Permutations"
    ),
    "Types": "Bool Range Optional Record Set Bag Fifo Counter",
    "Networks": "Network Order FIFO ANY",
    "Steps": "rule timeout restart_timer receive fault when within initial Uniform Weighted",
    "Properties": "invariant reachable step_property temporal refines all_but with_probability_1 left_out LeftOut",
    "Formulas of runs (LTL)": "always eventually always_eventually eventually_always leads_to until weak_until release "
    "next_ implies step atom Formula",
    "Branching-time formulas (CTL)": "recoverable AG AF AX AU EG EF EX EU",
    "Hints for proofs": "lemma measure ever counted",
    "Checks from Python": "check check_faults find_settings assert_holds conformance explore replay",
}
DECORATORS = {"rule", "receive", "fault", "initial", "invariant", "reachable", "step_property", "temporal", "refines"}
DECORATORS |= {"timeout", "lemma", "measure", "override"}
NOT_CALLED = {"Actor", "Program", "Formula", "Order", *TOPICS["Servers for programs"].split()}

WITHOUT_WORDS = {
    "ANY": "For a network: messages of a link may be reordered.",
    "Bool": "`True` or `False`.",
    "FIFO": "For a network: messages of a link arrive in the order in which they were sent.",
    "Instant": "The type of a point in time, as `self.now(i)` or `self.monotonic(i)` returns it.",
    "START": "The instant at which a run begins: `Var(Instant, initial=START)`.",
    "UNLIMITED": "As the bound of a fault: it may happen any number of times.",
}
"""Values have no docstrings of their own."""


def summary(name: str, value: Any) -> str:
    """What a name stands for, in a sentence."""
    words = WITHOUT_WORDS.get(name) or (inspect.getdoc(value) or "").partition("\n\n")[0]
    return re.sub(":+$", ".", " ".join(words.split())).replace("``", "`")


def signature(name: str, value: Any) -> str:
    """Return the name with its parameters, or alone if it is not called. ``...`` is a default without a public name."""
    if not callable(value) or name in NOT_CALLED or (inspect.isclass(value) and issubclass(value, conclave.Model)):
        return name
    parameters = [
        parameter.replace(annotation=parameter.empty)
        for parameter in inspect.signature(value).parameters.values()
        if parameter.name not in ("bare", "more")  # these only catch a decorator's positional arguments
    ]
    text = str(inspect.Signature(parameters)).replace("'", '"')
    text = re.sub(r"<object .*?>", "...", re.sub(r"<Order\.(\w+).*?>", r"\1", text))
    return (
        f"@{name}{text.replace('function=None, ', '').replace('(function)', '').replace('(member)', '')}"
        if name in DECORATORS
        else name + text
    )


def page() -> str:
    """The whole page."""
    top, _ = build_parser()
    (commands,) = (one for one in top._actions if isinstance(one, argparse._SubParsersAction))
    lines = [
        "# All commands and names",
        "",
        "`conclave COMMAND --help` lists the options of a command. You import the names below from `conclave`. "
        "The guide to [the language](language.md) introduces most of them, and `conclave help NAME` finds the place.",
        "",
        "## Commands\n",
        *(f"- `conclave {action.dest}`: {action.help}" for action in commands._choices_actions),
    ]
    for topic, names in TOPICS.items():
        lines.append(f"\n## {topic}\n")
        values = {name: getattr(conclave, name) for name in names.split()}
        lines += [f"- `{signature(name, value)}`: {summary(name, value)}" for name, value in values.items()]
    return "\n".join([*lines, ""])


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
