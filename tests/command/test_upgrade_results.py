"""The results of a rolling upgrade show the code of the version that each node runs."""

import json
import re
import subprocess
from html import unescape
from pathlib import Path

import pytest

from conclave.command.main import main
from conclave.loading.find_model import find_model
from conclave.regression.suites.unrun_code import _idle_hooks
from tests.editing import edited

OLD = """from conclave import *

class Key(Election):
    owner = Var(Optional(Election.Node))
    is_plain = Var(bool)
    leads = Map(Election.Node, bool)

    @rule(i=Election.Node)
    def acquire(self, i):
        when(not self.leads[i] and self.may_take(i))
        self.owner = i
        self.is_plain = True
        self.leads[i] = True

    def may_take(self, i):
        return self.owner is None or self.owner == i or self.suspects(i, self.owner)

    def forget(self, i):
        self.leads[i] = False

    def is_leader(self, i):
        return self.leads[i]
"""
NEW = "# The key now has a session.\n" + edited(
    edited(OLD, "self.is_plain = True", "self.is_plain = False"),
    "return self.owner is None or self.owner == i or self.suspects(i, self.owner)",
    "return not self.is_plain and (self.owner in (None, i) or self.suspects(i, self.owner))",
)
STUCK = [["acquire_in_old", {"i": "0"}], ["upgrade", {"i": "0", "to": "new"}], ["start_again", {"i": "0"}]]

TIMED = """from conclave import *

class Beats(Election):
    patience = Param(5)
    leads = Map(Election.Node, bool)

    @timeout(i=Election.Node, after=2)
    def poll(self, i):
        when(i == 0)
        restart_timer(self.stand, i)

    @timeout(i=Election.Node, after=patience)
    def stand(self, i):
        when(i == 0 and not self.leads[i])
        self.leads[i] = True

    def forget(self, i):
        self.leads[i] = False

    def is_leader(self, i):
        return self.leads[i]
"""


@pytest.fixture(autouse=True)
def versions(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("old.py").write_text(OLD)
    Path("new.py").write_text(NEW)


@pytest.fixture
def conclave(capsys):
    def run(*words, status=1):
        assert main(list(words)) == status
        text = " ".join("".join(capsys.readouterr()).split())
        assert "upgrade_steps" not in text
        return text

    return run


def saved(model="old.py -> new.py", steps=STUCK, loop_start=3, name="recovery", **parameters):
    run = {"format": "conclave run 1", "model": model, "parameters": {"n": "2", **parameters}, "property": name}
    rest = {"beyond": "", "setup": {}, "initial": {}, "loop_start": loop_start, "steps": steps}
    Path("run.json").write_text(json.dumps(run | rest))
    return "run.json"


def commit():
    identity = ["-c", "user.name=a", "-c", "user.email=a@example.org", "-c", "commit.gpgsign=false"]
    for words in (["init"], ["add", "."], [*identity, "commit", "-m", "a"], ["rev-parse", "HEAD"]):
        output = subprocess.run(["git", *words], check=True, capture_output=True, text=True).stdout
    return output.strip()


def test_the_table_has_the_rules_of_the_version_of_each_node(conclave):
    rows = re.findall(r"(\w+) node (\d) stopped: self.may_take\(i\) is false \((\S+)\)", conclave("replay", saved()))
    assert rows == [("acquire", "0", "new.py:11"), ("acquire_in_old", "1", "old.py:10")]


@pytest.mark.parametrize(
    ("question", "quoted", "other"),
    [
        ("leads[1]", "old.py:16", "new.py:17"),
        ("leads[0]", "new.py:17", "old.py:16"),
        ("acquire(i=1)", "old.py:16", "new.py"),
        ("as_node(self, 1).may_take(1)", "compute it: old.py:16", "compute it: new.py"),
        ("is_leader(1)", "old.py:22", "new.py"),
        ("acquire(i=0)", "disabled since step 2, in which the node gets the new version", "it has not run"),
        ("acquire_in_old(i=0)", "is disabled: node 0 runs the new version", "new.py"),
        ("@2", "when node 0 gets the new version: old.py:19", "new.py"),
    ],
)
def test_an_answer_quotes_the_version_of_the_node(question, quoted, other, conclave):
    answer = conclave("replay", saved(), "--why", question).partition("--why")[2]
    assert quoted in answer and other not in answer


def test_a_helper_that_differs_needs_a_node(conclave):
    assert "as_node(self, 0).may_take(...)" in conclave("replay", saved(), "--show", "may_take(1)", status=2)


def test_the_timer_of_an_old_node_has_its_own_duration_and_restarts(conclave):
    Path("old.py").write_text(TIMED)
    Path("new.py").write_text(edited(TIMED, "Param(5)", "Param(1)"))
    steps = [["tick", {"time": "2"}], ["poll_in_old", {"i": "0"}]] * 2
    text = conclave("replay", saved(steps=steps, loop_start=2, name="termination"), "--why", "leads[0]")
    assert "stand_in_old node 0 restarted after 2 of 5, by poll_in_old (old.py:10)" in text
    assert "new.py:" not in text.partition("What could have changed")[2]


def test_files_of_one_name_keep_their_folders(conclave):
    for folder, source in (("a", OLD), ("b", NEW)):
        Path(folder).mkdir()
        Path(folder, "key.py").write_text(source)
    text = conclave("replay", saved("a/key.py -> b/key.py"))
    assert "(a/key.py:10)" in text and "(b/key.py:11)" in text


def test_a_diagram_has_the_versions_at_both_ends(conclave):
    text = conclave("replay", saved(), "--diagram")
    assert re.findall(r"(\w+) version (\w+) version", text) == [("old", "old"), ("new", "old")]


@pytest.mark.middle
def test_a_saved_run_keeps_its_commit(conclave):
    first = commit()
    Path("old.py").write_text(NEW)
    question = ["HEAD:old.py -> old.py", "n=2", "--property", "recovery", "--threads", "1"]
    assert "(HEAD:old.py:10)" in conclave("run", *question, "--save", "run.json")
    assert json.loads(Path("run.json").read_text())["model"] == f"{first}:old.py -> old.py"
    assert "(HEAD:old.py:10)" in conclave("replay")

    commit()
    for file in (["run.json"], []):
        text = conclave("replay", *file)
        assert "still violated" in text and f"({first[:12]}:old.py:10)" in text


@pytest.mark.middle
def test_the_page_has_the_rows_and_the_rollouts_of_the_terminal(capsys):
    assert main(["upgrade", "old.py", "new.py", "n=2", "--threads", "1", "--report", "page.html"]) == 1
    text = " ".join(capsys.readouterr().out.split())
    overview = Path("page.html").read_text().partition('<div class="head">')[2].partition("</div>")[0]
    rows = [" ".join(unescape(re.sub("<[^>]*>", "", row)).split()) for row in re.findall("<li>.*?</li>", overview)]
    assert len(rows) == 7 and all(row.replace("tried ", "") in text for row in rows)
    assert re.findall(r'"release-name"[^>]*>(\w+)<', Path("page.html").read_text())[:4] == ["old", "old", "new", "old"]


@pytest.mark.middle
def test_a_suite_notes_the_unrun_lines_of_each_version(conclave):
    dead = "        if self.owner is None:\n            self.leads[i] = False\n\n    def may_take"
    for file, source in (("old.py", OLD), ("new.py", NEW)):
        Path(file).write_text(edited(source, "\n    def may_take", dead))
    configuration = 'name = "a"\nupgrade_from = "old.py"\nparameters = { n = 2 }\nonly = ["uniqueness"]\n'
    Path("key.toml").write_text(f'model = "new.py"\n[[configuration]]\n{configuration}')
    text = conclave("check", "key.toml", "--processes", "1", status=0)
    assert "runs new.py:16, 22, old.py:15;" in text  # without a rollback, no new node stops and forgets


def test_an_upgrade_runs_the_hooks_without_a_crash():
    assert not [*_idle_hooks(find_model("old.py -> new.py")(n=2))]


def test_every_n_refuses_an_upgrade(conclave):
    text = conclave("run", "old.py -> new.py", "--engine", "every-n", "--property", "uniqueness", status=2)
    assert "a rolling upgrade cannot be translated for every n" in text
