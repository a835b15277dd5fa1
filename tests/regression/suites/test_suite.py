"""Suite files: what they say, what is wrong with them, what they are compared with, how they are recorded."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
from dataclasses import replace
from pathlib import Path

import pytest

from conclave.base.errors import UsageError
from conclave.regression.suites import check_suites as module
from conclave.regression.suites.check_suites import SuiteOptions, check_all, check_one
from conclave.regression.suites.record import describe_changes, record, unexplained
from conclave.regression.suites.result import SuiteResult
from conclave.regression.suites.suite import Configuration, find_suite, read_suite, suite_files
from conclave.semantics.results.outage import Failover
from conclave.semantics.results.passing import Status
from conclave.semantics.results.verdict import Outcome
from tests.editing import edited
from tests.regression.suites.suite_files import PLAN, check, write

COIN = Path(__file__).parents[2] / "examples" / "coin.py"


CHANG_ROBERTS = """
model = "chang-roberts"

[[configuration]]  # a comment to be kept
name = "every order"
parameters = { n = 3 }
states = 150
transitions = 300
depth = 6
terminal = 6
"""


@pytest.mark.quick
def test_as_expected(tmp_path: Path) -> None:
    (checked,) = check(write(tmp_path, CHANG_ROBERTS))
    assert checked.as_expected
    assert checked.run is not None
    assert checked.run.verdict("uniqueness").outcome is Outcome.HOLDS


@pytest.mark.parametrize(
    ("old", "new", "words"),
    [
        ("states = 150", "states = 151", "states: expected 151, found 150"),
        ("depth = 6", "depth = 5", "depth: expected 5, found 6"),
        ("n = 3 }", 'n = 3 }\nexpect = { uniqueness = "violated" }', "uniqueness: expected violated, found holds"),
        ("n = 3 }", 'n = 3 }\nnever = ["stand"]', "rule stand: expected never enabled, found enabled"),
    ],
)
def test_every_difference_is_named(tmp_path: Path, old: str, new: str, words: str) -> None:
    (checked,) = check(write(tmp_path, edited(CHANG_ROBERTS, old, new)))
    assert not checked.as_expected
    assert words in [str(difference) for difference in checked.differences]


def test_a_failover_time_in_the_words_of_0_12_is_the_same(tmp_path: Path) -> None:
    suite = read_suite(write(tmp_path, f'{CHANG_ROBERTS}without_leader = "400 in outages without a tie"'))
    assert suite.configurations[0].without_leader == Failover(400, excludes_ties=True).stored


def test_refutations_are_expected_with_their_lengths(tmp_path: Path) -> None:
    text = edited(
        f"""
model = "{COIN}:Greedy"
[[configuration]]
name = "two in a hurry"
parameters = {{ n = 2 }}
expect = {{ uniqueness = WRONG, agreement = WRONG, "no stuck state" = WRONG, no_dead_end = WRONG, recovery = WRONG }}
counterexamples = {{ uniqueness = LENGTH }}
vacuous = ["validity"]
""",
        "WRONG",
        '"violated"',
    )
    (checked,) = check(write(tmp_path, edited(text, "LENGTH", "2")))
    assert {"uniqueness", "agreement", "no stuck state", "recovery", "no dead end"} == {
        verdict.property
        for verdict in (checked.run.verdicts if checked.run is not None else ())
        if verdict.outcome is Outcome.VIOLATED and verdict.trace is not None
    }
    assert checked.as_expected
    (checked,) = check(write(tmp_path, edited(text, "LENGTH", "3")))
    assert "counterexample to uniqueness: expected 3 steps, found 2 steps" in map(str, checked.differences)


def test_a_rule_that_is_never_enabled_is_a_difference(tmp_path: Path) -> None:
    expect = '{ small = "violated", divides = "model error" }'
    text = f'model = "{COIN}:Counter"\n[[configuration]]\nname = "c"\nexpect = {expect}\n'
    (checked,) = check(write(tmp_path, text))
    assert [str(d) for d in checked.differences] == ["rule never: expected to be enabled, found never enabled"]
    (checked,) = check(write(tmp_path, text + 'never = ["never"]\n'))
    assert checked.as_expected


def test_mistakes_of_the_author_are_part_of_the_result(tmp_path: Path) -> None:
    (checked,) = check(write(tmp_path, edited(CHANG_ROBERTS, "n = 3", "m = 3")))
    assert "has no parameter m" in checked.mistake
    (checked,) = check(write(tmp_path, edited(CHANG_ROBERTS, "n = 3 }", 'n = 3 }\nexpect = { unique = "holds" }')))
    assert "there is no property unique" in checked.mistake


@pytest.mark.parametrize(
    ("text", "words"),
    [
        ("model = ", "suite.toml"),
        ("[[configuration]]\nname = 'a'\n", "say which model"),
        ('model = "bully"\n', "one or more"),
        ('model = "bully"\nmodels = 3\n[[configuration]]\nname = "a"\n', "models means nothing here"),
        ('model = "bully"\n[[configuration]]\nnome = "a"\n', "unknown key nome"),
        ('model = "bully"\n[[configuration]]\nexpect = { a = "yes" }\n', "an expectation is one of"),
        ('model = "bully"\n[[configuration]]\nexpect = 3\n', "expect is a table"),
        ('model = "bully"\n[[configuration]]\nname = ["a"]\n', "name is a text"),
        ('model = "bully"\n[[configuration]]\nname = ""\n', "a name is one line"),
        ('model = "bully"\n[[configuration]]\nname = "a\\u001b[31m"\n', "a name is one line"),
        ('model = "bully"\n[[configuration]]\nnever = "lose"\n', "never is a list of names"),
        ('model = "bully"\n[[configuration]]\nvacuous = [3]\n', "vacuous is a list of names"),
        ('model = "bully"\n[[configuration]]\nlarge = "no"\n', "large is true or false"),
        ('model = "bully"\n[[configuration]]\nstates = 150.7\n', "states = 150.7 is no whole number"),
        ('model = "bully"\n[[configuration]]\ncounterexamples = { uniqueness = "4" }\n', "'4' is no whole number"),
        ('model = "bully"\n[[configuration]]\nbecause = { uniqueness = 4 }\n', "uniqueness is a text"),
        ('model = "bully"\n' + '[[configuration]]\nname = "a"\n' * 2, "two configurations are called 'a'"),
    ],
)
def test_invalid_suites(tmp_path: Path, text: str, words: str) -> None:
    with pytest.raises(UsageError, match=words):
        read_suite(write(tmp_path, text))


def test_a_suite_is_utf_8_with_or_without_a_mark(tmp_path: Path) -> None:
    path = write(tmp_path, "")
    path.write_bytes(b"\xef\xbb\xbf" + CHANG_ROBERTS.encode())
    assert read_suite(path).configurations[0].name == "every order"
    path.write_bytes('model = "é"'.encode("latin-1"))
    with pytest.raises(UsageError, match="is not text in UTF-8"):
        read_suite(path)


def test_finding_suites(tmp_path: Path) -> None:
    assert find_suite("chang-roberts") in suite_files()
    with pytest.raises(UsageError, match="there is no suite bullet"):
        find_suite("bullet")
    with pytest.raises(UsageError, match="there is no suite file"):
        find_suite(str(tmp_path / "none.toml"))
    with pytest.raises(UsageError, match=r"mine.py is a model, not a suite: conclave run .*mine.py checks it"):
        find_suite(str(tmp_path / "mine.py"))
    with pytest.raises(UsageError, match=r"is a folder, not a suite; conclave check .* checks the suites in it"):
        find_suite(str(tmp_path))


def test_recording_keeps_comments_and_order(tmp_path: Path) -> None:
    path = write(tmp_path, edited(edited(CHANG_ROBERTS, "states = 150", "states = 1"), "depth = 6\n", ""))
    checked = check(path)
    properties = "agreement, no dead end, no stuck state, recovery, termination, uniqueness, validity"
    assert sorted(describe_changes(checked)) == [
        "suite.toml: every order: depth: nothing -> 6",
        f"suite.toml: every order: properties: nothing -> {properties}",
        "suite.toml: every order: states: 1 -> 150",
    ]
    record(checked)
    assert "# a comment to be kept" in path.read_text()
    (again,) = check(path)
    assert again.as_expected
    assert again.configuration.sizes == {"states": 150, "transitions": 300, "depth": 6, "terminal": 6}
    assert describe_changes([again]) == []
    assert list(tmp_path.iterdir()) == [path]


def test_vacuity_may_be_declared_per_suite_and_per_configuration(tmp_path: Path) -> None:
    text = 'model = "randomized"\nvacuous = ["validity"]\n\n[[configuration]]\nname = "two"\nparameters = { n = 2 }\n'
    checked = check(write(tmp_path, f'{text}vacuous = ["validity"]\n'))
    assert [change for change in describe_changes(checked) if "vacuous" in change] == []
    (unnamed,) = check(write(tmp_path, edited(text, 'vacuous = ["validity"]', "") + 'recorded_with = "0.13.0"\n'))
    assert 'if that is fine, write vacuous = ["validity"]' in "".join(map(str, unnamed.differences))


OWN = """
from enum import Enum

from conclave import Map, Model, Network, Optional, Range, Record, Set
from conclave import always_eventually, atom, receive, rule, temporal, when


class Mine(Model):
    # its types have names that cannot be imported

    Phase = Enum("Phase", "IDLE BUSY")
    Node = Range(2)
    phase = Map(Node, Phase)
    heard = Map(Node, Set(Phase))
    last = Map(Node, Optional(Phase))
    Message = Record(phase=Phase)
    net = Network(Node, carries=Message)

    @rule(i=Node)
    def work(self, i: int) -> None:
        when(self.phase[i] == self.Phase.IDLE and self.net.count(i, 1 - i) == 0)
        self.phase[i] = self.Phase.BUSY
        self.net.send(i, 1 - i, self.Message(phase=self.Phase.BUSY))

    @receive(net)
    def on_phase(self, i: int, sender: int, message: object) -> None:
        self.heard[i].add(message.phase)
        self.last[i] = message.phase
        self.phase[i] = self.Phase.IDLE

    @rule(i=Node, p=Phase)
    def forget(self, i: int, p: object) -> None:
        when(p in self.heard[i])
        self.heard[i].discard(p)

    @temporal
    def idle(self) -> object:
        return always_eventually(atom(lambda m: all(m.phase[i] == m.Phase.IDLE for i in m.Node), "all are idle"))
"""


@pytest.mark.parametrize("model", ["mine.py", f"{COIN}:Counter"])
def test_models_of_ones_own_in_several_processes(tmp_path: Path, model: str) -> None:
    """Whatever their types are called: the results are those of one process, with the same runs."""
    (tmp_path / "mine.py").write_text(OWN)
    text = f'model = "{model}"\n[[configuration]]\nname = "a"\n[[configuration]]\nname = "b"\n'
    configurations = read_suite(write(tmp_path, text)).configurations
    alone = check_one(configurations[0], PLAN)
    together = list(check_all(configurations, PLAN, processes=2))
    assert [one.configuration.name for one in together] == ["a", "b"]
    assert any(runs_of(alone))
    assert [runs_of(one) for one in together] == [runs_of(alone)] * 2
    assert [one.differences for one in together] == [alone.differences] * 2


def runs_of(checked: SuiteResult) -> list[object]:
    """The runs that refute properties, with their states as text: each process has classes of its own."""
    traces = [verdict.trace for verdict in (checked.run.verdicts if checked.run is not None else ())]
    return [trace and (str(trace.states), trace.names, trace.loop_start, str(trace.fault)) for trace in traces]


@pytest.mark.skipif(not sys.platform.startswith("linux"), reason="needs processes that are forked")
@pytest.mark.parametrize("kills", [1, 9])
def test_a_process_that_is_killed(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, kills: int) -> None:
    """Its configuration is checked again, alone; where that does not help either, the others are checked still."""
    text = CHANG_ROBERTS + '[[configuration]]\nname = "killed"\nparameters = { n = 2 }\n'
    configurations = read_suite(write(tmp_path, text + '[[configuration]]\nname = "last"\n')).configurations

    def killing(configuration: Configuration, plan: SuiteOptions) -> SuiteResult:
        killed = tmp_path / "killed"
        times = int(killed.read_text()) if killed.exists() else 0
        if configuration.name == "killed" and times < kills:
            killed.write_text(str(times + 1))
            os.kill(os.getpid(), signal.SIGKILL)
        return check_one(configuration, plan)

    monkeypatch.setattr(module, "check_one", killing)
    found = list(check_all(configurations, PLAN, processes=2))
    assert [one.as_expected for one in found] == [True, kills == 1, True]
    assert ("its process was killed" in found[1].mistake) == (kills > 1)


def test_processes_give_the_same_in_the_same_order(tmp_path: Path) -> None:
    text = CHANG_ROBERTS + "".join(
        f'[[configuration]]\nname = "n={n}"\nparameters = {{ n = {n} }}\n' for n in (4, 2, 3)
    )
    configurations = read_suite(write(tmp_path, text)).configurations
    alone = list(check_all(configurations, PLAN, processes=1))
    together = list(check_all(configurations, PLAN, processes=2))
    assert [one.configuration.name for one in together] == ["every order", "n=4", "n=2", "n=3"]
    for a, b in zip(alone, together, strict=True):
        assert a.run is not None and b.run is not None
        assert a.run.figures is not None and b.run.figures is not None
        assert a.run.figures.states == b.run.figures.states
        assert [v.outcome for v in a.run.verdicts] == [v.outcome for v in b.run.verdicts]


def test_an_interrupt_ends_the_suite(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    text = CHANG_ROBERTS + '[[configuration]]\nname = "again"\nparameters = { n = 3 }\n'
    configurations = read_suite(write(tmp_path, text)).configurations
    seen = []

    def interrupted(configuration: Configuration, plan: SuiteOptions) -> SuiteResult:
        checked = check_one(configuration, plan)
        assert checked.run is not None
        return replace(checked, run=replace(checked.run, interrupted=True))

    monkeypatch.setattr(module, "check_one", interrupted)
    with pytest.raises(KeyboardInterrupt):
        for checked in check_all(configurations, PLAN, processes=1):
            seen.append(checked.configuration.name)
    assert seen == ["every order"]
    assert len(list(check_all(configurations[:1], PLAN, processes=1))) == 1


def test_a_new_suite_gets_its_verdicts_and_requires_reasons(tmp_path: Path) -> None:
    """What nobody has explained goes on failing; all else is as found."""
    text = f'model = "{COIN}:Greedy"\n[[configuration]]\nname = "two"\nparameters = {{ n = 2 }}\n\n# The next.\n\n'
    path = write(tmp_path, text + '[[configuration]]\nname = "one"\nparameters = { n = 1 }\n')
    checked = check(path)
    assert "suite.toml: two: expect uniqueness: violated" in describe_changes(checked)
    record(checked)
    (line,) = unexplained(checked)
    file, number, names = line.split(":", 2)
    assert names == " two: uniqueness, agreement, no_stuck_state, recovery, no_dead_end"
    assert Path(file).read_text().splitlines()[int(number) - 1].startswith("because =")
    two, one = check(path)
    assert one.as_expected
    assert {difference.expected for difference in two.differences} == {"a reason"}
    assert "uniqueness: expected a reason" in str(two.differences[0])
    assert 'between the quotes of uniqueness = ""' in str(two.differences[0])
    path.write_text(edited(path.read_text(), '""', '"greed"'))
    checked = check(path)
    assert [one.as_expected for one in checked] == [True, True]
    assert describe_changes(checked) == unexplained(checked) == []
    assert "\n\n# The next.\n\n[[configuration]]\n" in path.read_text()


def test_a_fixed_property_loses_its_reason_and_its_length(tmp_path: Path) -> None:
    """In tables of either form; what is of other properties stays."""
    tables = """expect = { uniqueness = "violated" }
never = ["lose"]
counterexamples = { uniqueness = 3 }
[configuration.because]
uniqueness = "once"
validity = "a remark"

# At the end.
"""
    path = write(tmp_path, edited(CHANG_ROBERTS, "n = 3 }", "n = 3, losses = 1 }") + tables)
    record(check(path))
    text = path.read_text()
    assert "uniqueness =" not in text and "never" not in text
    assert 'validity = "a remark"\n' in text and text.endswith("\n\n# At the end.\n")


def test_recording_keeps_the_ends_of_lines(tmp_path: Path) -> None:
    path = write(tmp_path, "")
    path.write_bytes(edited(edited(CHANG_ROBERTS, "depth = 6\n", ""), "\n", "\r\n").encode())
    record(check(path))
    lines = CHANG_ROBERTS.count("\n") + 2  # properties and recorded_with
    assert path.read_bytes().count(b"\n") == path.read_bytes().count(b"\r\n") == lines


def test_a_suite_that_has_changed_meanwhile_is_left_alone(tmp_path: Path) -> None:
    path = write(tmp_path, edited(CHANG_ROBERTS, "depth = 6\n", ""))
    checked = check(path)
    changed = edited(path.read_text(), "n = 3", "n = 4")
    path.write_text(changed)
    with pytest.raises(UsageError, match="has changed while it was checked"):
        record(checked)
    assert path.read_text() == changed


def test_a_reason_must_name_an_existing_property(tmp_path: Path) -> None:
    (checked,) = check(write(tmp_path, CHANG_ROBERTS + 'because = { uniquenes = "so" }\n'))
    assert "there is no property uniquenes" in checked.mistake


def test_an_unknown_rule_cannot_be_expected(tmp_path: Path) -> None:
    (checked,) = check(write(tmp_path, edited(CHANG_ROBERTS, "n = 3 }", 'n = 3 }\nnever = ["stond"]')))
    assert "there is no rule stond; there are" in checked.mistake


def test_an_interrupted_check_is_not_recorded(tmp_path: Path) -> None:
    path = write(tmp_path, edited(CHANG_ROBERTS, "states = 150", "states = 149"))
    (checked,) = check(path)
    assert describe_changes([checked])
    assert checked.run is not None
    checked = replace(checked, run=replace(checked.run, interrupted=True))
    assert describe_changes([checked]) == []
    record([checked])
    assert "states = 149" in path.read_text()


@pytest.mark.skipif(not sys.platform.startswith("linux"), reason="needs processes that are forked")
def test_a_terminated_worker_stops() -> None:
    """An engine answers an interrupt with what it knows, and its process would turn to the next configuration."""
    script = (
        "import time\n"
        "from conclave.base.deadline import handle_sigterm as heed_termination\n"
        "from conclave.base.worker_pool import WorkerPool\n"
        "def engine():\n"
        "    while True:\n"
        "        try:\n"
        "            time.sleep(60)\n"
        "        except KeyboardInterrupt:\n"
        "            pass\n"
        "heed_termination()\n"
        "with WorkerPool('engine', [engine], 1):\n"
        "    time.sleep(0.3)\n"
        "    raise KeyboardInterrupt\n"
    )
    done = subprocess.run([sys.executable, "-c", script], capture_output=True, text=True, timeout=20)
    assert done.stderr.endswith("KeyboardInterrupt\n")


def test_probabilities_are_recorded_and_compared(tmp_path: Path) -> None:
    found = write(tmp_path, 'model = "randomized"\n[[configuration]]\nparameters = { n = 2 }\nchances = {}\n')
    record(check(found))
    assert 'chances = {probability = "1", rounds = "2", messages = "4"}' in found.read_text()
    found.write_text(edited(found.read_text(), 'rounds = "2"', 'rounds = "3/2"'))
    assert "rounds: expected 3/2, found 2" in map(str, check(found)[0].differences)


def test_two_that_record_at_once_lose_nothing(tmp_path: Path) -> None:
    """Each has read the suite before the other one has written it."""
    first, second = 'name = "first"\nparameters = { n = 1 }\n', 'name = "second"\nparameters = { n = 2 }\n'
    path = write(tmp_path, f'model = "chang-roberts"\n[[configuration]]\n{first}[[configuration]]\n{second}')
    one, other = check(path)
    record([one])
    record([other])
    assert all(found.configuration.sizes for found in check(path))


def test_concurrent_edits_are_preserved(tmp_path: Path) -> None:
    """Results go to the configuration of the same name, wherever it is by now."""
    path = write(tmp_path, edited(CHANG_ROBERTS, "depth = 6\n", ""))
    checked = check(path)
    added = '[[configuration]]\nname = "new"\nparameters = { n = 1 }\n\n'
    path.write_text(edited(path.read_text(), "[[configuration]]", f"{added}[[configuration]]", 1) + "# by hand\n")
    record(checked)
    new, old = read_suite(path).configurations
    assert (new.name, new.sizes, old.sizes["depth"]) == ("new", {}, 6)
    assert path.read_text().endswith("# by hand\n")


def test_a_suite_with_old_line_ends_is_recorded(tmp_path: Path) -> None:
    path = tmp_path / "suite.toml"
    path.write_bytes(edited(edited(CHANG_ROBERTS, "depth = 6\n", ""), "\n", "\r").encode())
    record(check(path))
    assert b"\n" not in path.read_bytes()
    assert read_suite(path).configurations[0].sizes["depth"] == 6


def test_comments_in_a_list_that_grows_stay(tmp_path: Path) -> None:
    never = 'never = [\n    "no_answer",  # nobody is down\n    "stand",  # wrong\n]  # ask first\n'
    path = write(tmp_path, f'model = "bully"\n[[configuration]]\nname = "two"\nparameters = {{ n = 2 }}\n{never}')
    path.write_text(edited(path.read_text(), '    "stand",  # wrong\n', ""))
    record(check(path))
    assert read_suite(path).configurations[0].never == ("no_answer", "no_coordinator")
    assert '"no_answer",  # nobody is down\n' in path.read_text() and "]  # ask first\n" in path.read_text()


@pytest.mark.middle
def test_a_configuration_may_extend_the_suites_expectations(tmp_path: Path) -> None:
    """Then the others keep what the suite said of all, also those that were not checked."""
    entries = "".join(f'[[configuration]]\nname = "{n}"\nparameters = {{ n = {n} }}\n' for n in (1, 2, 3))
    path = write(tmp_path, f'model = "chang-roberts"\nvacuous = ["agreement", "validity"] # all\n{entries}')
    checked = check(path)
    record(checked[:2])
    one, two, three = check(path)
    assert [bool(found.ledger.having(Status.STRONGER)) for found in (one, two, three)] == [False, False, True]
    assert {"agreement", "validity"} <= {*three.configuration.vacuous}
    record([three])
    assert all(found.as_expected and not found.ledger.having(Status.STRONGER) for found in check(path))
