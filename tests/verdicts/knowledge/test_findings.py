"""Generated models: each planted access is named with its step, variable and line, and nothing else is."""

import random
import re

import pytest

from conclave import check
from conclave.command.main import main
from conclave.language.partitions import Topology
from conclave.loading.find_model import shipped_models
from conclave.verdicts.knowledge.assumptions import assumed_knowledge
from tests.editing import edited
from tests.language.snippets import load_class

MODEL = """
from conclave import *

Node = Election.Node

class Planted(Election):
    claims = ("uniqueness",)
    crashes = Param(1)
    restarts = Param(1)
    broken_links = Param(1)

    flag = Map(Node, bool)
    peer = Map(Node, Node)
    seen = Map(Node, Set(Node))
    table = Map(Node, Map(Node, bool))
    by_round = Map(Range(2), Map(Node, bool))
    entry = Map(Range(Election.n), Record(on=bool, off=bool))
    rank = Map(Node, bool, initial=Anything)
    slot = Map(Range(3), bool)
    ghost = Map(Node, bool)
    history = Var(bool)
    out = Map(Node, Map(Range(8), bool))
    net = Network(Node, carries=bool, capacity=2)

    @rule(i=Node, j=Node)
    def stir(self, i, j):
        when(self.flag[i] or j in self.seen[i] or self.table[i][j] or not self.entry[i].on or self.by_round[1][i])
        self.flag[i] = self.table[i][j] = self.by_round[1][i] = self.entry[i].on = self.slot[j] = i < j or j == 0
        self.peer[i] = j
        self.seen[i].add(j)
        self.net.send(i, j, True)

    @rule(i=Node, j=Node)
    def act(self, i, j):
        {act}

    @receive(net)
    def take(self, i, j, message):
        {take}

    @timeout(i=Node, after={after})
    def expire(self, i):
        j = (i + 1) % 3
        {expire}

    def wake(self, i):
        j = (i + 1) % 3
        {wake}

    def pick(self, values, k):
        return values[k]

    def is_leader(self, i):
        return self.flag[i]
"""
STEPS = ("act", "take", "expire", "wake")

LOCAL_READS = [
    "self.flag[i]",
    "self.table[i][j]",
    "self.table[i][self.peer[i]]",
    "j in self.seen[i]",
    "self.rank[j]",
    "self.slot[j]",
    "self.by_round[1][i]",
    "self.is_alive(i)",
    "(self.peer[i] == i and self.flag[self.peer[i]])",
]
READS = {
    "self.flag[j]": "reads flag",
    "self.flag[0]": "reads flag",
    "self.flag[self.peer[i]]": "reads flag",
    "any(self.flag.values())": "reads flag",
    "self.pick(self.flag, j)": "reads flag",
    "self.table[j][i]": "reads table",
    "self.by_round[1][j]": "reads by_round",
    "self.entry[j].on": "reads entry",
    "any(i in self.seen[k] for k in self.Node)": "reads seen",
    "self.alive[j]": "reads alive",
    "self.is_up(j)": "reads alive",
    "self.majority_is_up()": "reads alive",
    "self.reaches(i, j)": "reads broken",
    "self.net.count(j, i) == 0": "reads net",
    "True in self.net.between(j, i)": "reads net",
    "self.suspects(i, j)": "suspects",
}
USES = [
    "when({read})",
    "self.out[i][{k}] = {read}",
    "self.net.send(i, j, {read})",
    "if {read}: self.net.send(i, j, True)",
    "x = {read}; self.out[i][{k}] = not x",
]
WRITES = {
    "self.flag[j] = True": "writes flag",
    "self.flag[self.peer[i]] = False": "writes flag",
    "self.entry[j].on = False": "writes entry",
    "self.seen[j].clear()": "writes seen",
    "self.net.drop(j, i)": "writes net",
    "self.net.send(j, i, True)": "sends for others net",
    "restart_timer(self.expire, j)": "writes _expire_waited",
}
HARMLESS = [
    "self.ghost[j] = not self.ghost[j] if j != i else False",
    "self.history = self.history or self.peer[j] == 1",
    "assert self.peer[j] != 2",
    "within(self.net.count(i, j) < 2)",
    "restart_timer(self.expire, i)",
    "self.out[i][7] = self.pick(self.peer, i) == j",
]


def found_in(source):
    found = assumed_knowledge(load_class(source)())
    return {one.stored: {int(line) for line in re.findall(r":(\d+)\)", one.text)} for one in found}


def line_of(source, mark):
    return source[: source.index(mark)].count("\n") + 1


@pytest.mark.parametrize("seed", [*range(8), *(pytest.param(seed, marks=pytest.mark.middle) for seed in range(8, 46))])
def test_exactly_the_planted_accesses_are_named(seed):
    chance = random.Random(seed)
    accesses = [*READS.items(), *WRITES.items()]
    bodies = {}
    planted = {}
    for number, step in enumerate(chance.sample(STEPS, len(STEPS))):
        lines = [chance.choice(USES[1:]).format(read=chance.choice(LOCAL_READS), k=k) for k in range(2)]
        lines += chance.sample(HARMLESS, 3)
        if number:  # one step stays local
            code, name = accesses[(3 * seed + number) % len(accesses)]
            statement = chance.choice(USES).format(read=code, k=3) if code in READS else code
            lines.insert(chance.randrange(len(lines)), f"{statement}  # in {step}")
            planted[step] = name
        bodies[step] = "\n        ".join(lines)

    source = MODEL.format(after=2, **bodies)
    expected = {f"{name} in {step}": {line_of(source, f"# in {step}")} for step, name in planted.items()}
    assert found_in(source) == expected, source


@pytest.mark.parametrize(("node", "is_named"), [("i", False), ("0", True)])
def test_a_duration_reads(node, is_named):
    source = MODEL.format(after=f"lambda m, i: 1 if m.flag[{node}] else 2", **dict.fromkeys(STEPS, "pass"))
    assert found_in(source) == ({"reads flag in expire": {line_of(source, "lambda m")}} if is_named else {})


KEYED = """
from conclave import *

class Keyed(Election):
    n = Param(3)
    store = Party("store")
    flag = Map({keys}, bool)
    kept = Map(store, Map(Election.Node, bool))

    @rule(i=Election.Node, j=Election.Node)
    def claim(self, i, j):
        when(not self.flag[{read}] and not self.kept[self.store][j])
        self.flag[{written}] = self.kept[self.store][j] = True
        restart_timer(self.expire, self.store)

    @timeout(s=store, after=2)
    def expire(self, s):
        self.kept[s][0] = False

    def is_leader(self, i):
        return self.flag[i]
"""
OF_N = ["Range(n)", "Range(lambda m: m.n)"]


@pytest.mark.parametrize("keys", [*OF_N, "Range(3)", "Range(n + 1)", "Optional(Election.Node)"])
def test_an_entry_is_a_nodes_own_however_the_keys_are_declared(keys):
    assert found_in(KEYED.format(keys=keys, read="j", written="i")).keys() == {"reads flag in claim"}


@pytest.mark.parametrize("keys", OF_N)
def test_a_range_of_n_means_the_nodes_whoever_writes(keys):
    assert found_in(KEYED.format(keys=keys, read="i", written="j")).keys() == {"writes flag in claim"}


def test_what_a_party_has_belongs_to_no_node():
    assert not found_in(KEYED.format(keys="Election.Node", read="i", written="i"))


PEEKS = """
from conclave import *

class Peeks(Election):
    leads = Map(Election.Node, bool)

    @rule(i=Election.Node)
    def claim(self, i):
        when(not any(self.leads[j] for j in self.Node))
        self.leads[i] = True

    def is_leader(self, i):
        return self.leads[i]
"""


@pytest.mark.parametrize("engine", ["auto", "explorer", "induction", "bdd", "por", "every-n"])
def test_the_proof_of_every_engine_names_it(engine):
    verdict = check(load_class(PEEKS), engine=engine, properties="uniqueness").verdict("uniqueness")
    assert [one.stored for one in verdict.assumptions] == ["reads leads in claim"]


def test_the_words_of_a_shipped_model_do_not_cover_a_subclass():
    source = """
from conclave.models.plain import bully

class Mine(bully.PlainBully):
    def is_overdue(self, i, j):
        return self.leader[j] is None and super().is_overdue(i, j)
"""
    texts = {one.stored: one.text for one in assumed_knowledge(load_class(source)())}
    assert texts["reads leader in no_answer"].startswith("no_answer may read leader of other nodes")
    assert re.fullmatch(r"synchronous: .*, in no_answer \(.*:6\)", texts["reads net in no_answer"])


@pytest.mark.middle
@pytest.mark.parametrize("name", shipped_models())
def test_a_shipped_model_has_words_for_each_finding(name):
    cls = shipped_models()[name]
    flags = [flag for flag in ("lease", "check_quorum", "reads", "detailed") if flag in cls.declared_parameters]
    values = {flag: True for flag in flags if cls.declared_parameters[flag].default is False}
    values |= {fault: 1 for fault in ("crashes", "restarts", "cut_links") if fault in cls.declared_parameters}
    assert [one.text for one in assumed_knowledge(cls(**values)) if ".py:" in one.text or not one.subject] == []


def test_suspects_misses_a_leader_that_has_stepped_down():
    source = """
from conclave import *

class Resigns(Election):
    leader = Map(Election.Node, Optional(Election.Node), initial=0)

    @fault()
    def resign(self):
        when(self.is_leader(0))
        self.leader[0] = None

    @rule(i=Election.Node)
    def take_over(self, i):
        when(self.leader[i] == 0 and self.suspects(i, 0))
        self.leader[i] = 1

    def is_leader(self, i):
        return self.leader[i] == i

    def leader_of(self, i):
        return self.leader[i]
"""
    run = check(load_class(source), n=2)
    trace = run.verdict("recovery").trace
    assert [trace.view(trace.states[-1], "leader_of", i) for i in (0, 1)] == [None, 0]
    (line,) = run.assumptions
    assert line.startswith("a perfect failure detector, in take_over") and "after=" in line


@pytest.mark.middle
def test_a_new_access_fails_a_suite_unless_that_is_older(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    suite = tmp_path / "peeks.toml"
    suite.write_text('model = "local.py"\n[[configuration]]\nname = "a"\nparameters = { n = 2 }\n')
    # Node 1 sets its flag only after node 0, so both versions have the same states.
    peeks = edited(PEEKS, "not any(self.leads[j] for j in self.Node)", "i == 0 and not self.leads[0] and {}")
    peeks = edited(peeks, "return self.leads[i]", "return i == 0 and self.leads[i]")
    peeks += "\n    @rule(by=None)\n    def join(self):\n        when(self.leads[0])\n        self.leads[1] = True\n"
    (tmp_path / "local.py").write_text(peeks.format("True"))
    (tmp_path / "peeks.py").write_text(peeks.format("not self.leads[1]"))
    assert main(["check", "peeks.toml", "--record"]) == 0

    suite.write_text(edited(suite.read_text(), "local.py", "peeks.py"))
    for command in (["check", "peeks.toml"], ["diff", "local.py", "peeks.py", "n=2"]):
        assert main(command) == 1
        assert "claim may read leads of other nodes" in capsys.readouterr().out
    suite.write_text(re.sub('recorded_with = ".*"', 'recorded_with = "0.8.0"', suite.read_text()))
    assert main(["check", "peeks.toml"]) == 0


BEGINS_WITH_FAULTS = """
from conclave import *

class Begins(Election):
    claims = ("uniqueness",)
    leads = Map(Election.Node, bool)
    {declaration}

    @rule(i=Election.Node)
    def claim(self, i):
        when(i == 0 and not self.leads[i] and {condition})
        self.leads[i] = True

    def is_leader(self, i):
        return self.leads[i]
"""


@pytest.mark.parametrize(
    ("declaration", "condition", "briefs"),
    [
        ("", "self.reaches(1, 2)", []),
        ("", "self.has_link(1, 2)", []),
        ("", "self.are_linked(0, 1)", []),
        (
            "alive = Map(Election.Node, bool, initial=Anything)",
            "self.alive[1]",
            ["claim may read alive of other nodes"],
        ),
    ],
)
def test_a_fault_with_which_a_run_may_begin_is_no_constant(declaration, condition, briefs):
    begins = load_class(BEGINS_WITH_FAULTS.format(declaration=declaration, condition=condition))
    assert [one.brief for one in assumed_knowledge(begins())] == briefs
    found = assumed_knowledge(begins(links=Topology.ANY))
    assert [one.brief for one in found] == (briefs or ["claim may read which links work"])
