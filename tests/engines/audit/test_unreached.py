"""The note on lines that no reachable step ran."""

import json
import sys
import textwrap

import pytest
from hypothesis import given

from conclave import check
from conclave.command.as_json import run_as_dict
from conclave.command.reports.run_page import run_report
from conclave.semantics.interpreter.interpreter import Interpreter
from tests.generation.drawing import seeded, strategy_of

pytestmark = pytest.mark.quick

HEAD = """
from enum import Enum
from conclave import *
from conclave.models.bully import Bully

class Kind(Enum):
    ASK = 0
    GRANT = 1
    PRE_VOTE = 2
"""


def checked(tmp_path, body, **parameters):
    """The run of a model, the lines that it names, and those that are marked as dead."""
    path = tmp_path / "draft.py"
    path.write_text(HEAD + textwrap.dedent(body))
    run = check(str(path), **parameters)
    named = {line for lines in run.unreached for line in range(lines.first, lines.last + 1)}
    return run, named, {k for k, line in enumerate(path.read_text().splitlines(), 1) if line.endswith("# dead")}


VOTE = """
class Vote(Crashes):
    pre_vote = Param(False)
    asked = Map(Crashes.Node, Bool)
    leads = Map(Crashes.Node, Bool)
    term = Map(Crashes.Node, Range(3))
    net = Network(Crashes.Node, carries=Kind)

    @rule(i=Crashes.Node)
    def ask(self, i):
        when(not self.asked[i])
        self.asked[i] = True
        if self.pre_vote and not self.leads[i]:
            self.net.send(i, (i + 1) % self.n, Kind.PRE_VOTE)
        elif not self.alive[(i + 1) % self.n]:
            self.asked[i] = False
        elif i > 5:
            self.leads[i] = False
        else:
            self.net.send(i, (i + 1) % self.n, Kind.ASK)

    @receive(net)
    def on_message(self, i, sender, kind):
        if kind == Kind.PRE_VOTE:
            self.net.send(i, sender, Kind.ASK)
        elif kind == Kind.GRANT:
            self.leads[i] = True  # dead
        elif self.term[sender] > self.term[i]:
            self.net.send(i, sender, Kind.GRANT)  # dead
            self.net.send(  # dead
                i, sender, Kind.GRANT  # dead
            )  # dead
        elif kind != Kind.ASK:
            assert False
        if sum(self.asked.values()) > self.n:
            self.leads[i] = False  # dead

    @invariant
    def one_leader(self):
        return sum(self.leads.values()) <= 1
"""


def test_dead_lines_are_named_but_not_those_that_parameters_switch_off(tmp_path):
    run, named, dead = checked(tmp_path, VOTE, n=2)
    assert named == dead
    assert "lines that no reachable step ran, and so not checked: draft.py:36, 38-41, 45" in run.remarks
    as_json = json.loads(json.dumps(run_as_dict(run)))["unreached"]
    assert [(lines["first"], lines["last"]) for lines in as_json] == [(36, 36), (38, 41), (45, 45)]
    assert run_report(run).count('class="code-line unreached"') == len(dead)


def test_inherited_code_is_not_named(tmp_path):
    body = """
    class Careful(Bully):
        def lead(self, i):
            if self.leader[i] == i and i == 0:
                self.leader[i] = None  # dead
            super().lead(i)
    """
    _, named, dead = checked(tmp_path, body, n=3)
    assert named == dead


def test_a_shipped_model_has_no_note():
    assert check("bully", n=2).unreached == ()


def random_block(random, depth, indent):
    lines = []
    for _ in range(random.randint(1, 2)):
        a, b = random.sample(["self.x", "self.y", "k"], 2)
        condition = f"{a} {random.choice(['<', '==', '>'])} {b} + {random.randrange(3)}"
        if random.random() < 0.4:
            condition += f" {random.choice(['and', 'or'])} self.x != {random.randrange(4)}"
        if depth and random.random() < 0.7:
            lines += [f"{indent}if {condition}:", *random_block(random, depth - 1, indent + "    ")]
            if random.random() < 0.5:
                lines += [f"{indent}else:", *random_block(random, depth - 1, indent + "    ")]
        else:
            lines.append(f"{indent}self.{random.choice('xy')} = ({a} + {random.randrange(3)}) % 4")
    return [*lines, *([f"{indent}return"] if len(indent) > 8 and random.random() < 0.2 else [])]


@pytest.mark.filterwarnings("ignore:the model has only one state")
@seeded(8, full=25)
@given(strategy_of(random_block, 3, " " * 8))
def test_the_lines_are_those_that_python_never_runs(tmp_path_factory, block):
    tmp_path = tmp_path_factory.mktemp("model")
    head = "class Random(Model):\n    x = Var(Range(4))\n    y = Var(Range(4))\n"
    head += "    @rule(k=Range(2))\n    def go(self, k):"
    run, named, _ = checked(tmp_path, "\n".join([head, *block]))
    ran = set()

    def trace(frame, event, argument):
        if frame.f_code.co_name == "go":
            ran.add(frame.f_lineno)
            return trace
        return None

    interpreter, states = Interpreter(run.model), [*run.model.initial_states()]
    sys.settrace(trace)
    try:
        for state in states:
            states += {outcome.state for outcome in interpreter.outcomes(state)} - set(states)
    finally:
        sys.settrace(None)
    lines = enumerate((tmp_path / "draft.py").read_text().splitlines(), 1)
    assignments = {number for number, line in lines if line.lstrip().startswith("self.")}
    assert named & assignments == assignments - ran
    assert named.isdisjoint(ran)
