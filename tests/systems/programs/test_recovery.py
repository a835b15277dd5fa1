"""Recovery of locks, the time without a leader, and the end of a process."""

import re
import subprocess
import sys
import textwrap
from random import Random

import pytest

from conclave import check
from conclave.base.errors import ModelMistake
from conclave.command.main import main as conclave
from conclave.systems.programs.remarks import LOCK_NOTE
from tests.random_cases import large, middle
from tests.systems.programs.program_files import write_program

pytestmark = pytest.mark.usefixtures("short_audit")

TOP = """class Cleaner(str):
    def __del__(self): os.path.exists(self) and os.remove(str(self))
import atexit, fcntl, os, signal, socket, sys, threading"""
LOCK = "file = os.open('/var/lock/a', os.O_CREAT); fcntl.flock(file, fcntl.LOCK_EX)"
SHARED = "shared = '/var/lock'"


def run(directory, main, members, *properties, engine="explorer", **parameters):
    path = write_program(directory, main, TOP, members)
    options = {"runs": 30, "steps": 200} if engine == "simulate" else {}
    return check(str(path), properties=properties, engine=engine, options=options, **{"n": 2} | parameters)


def outcomes(result):
    assert result.verdict("no model error").outcome.value != "model error", result.verdicts[0].reason
    return [verdict.outcome.value for verdict in result.verdicts[1:]]


TURNS = f"while True:\n {LOCK}; self.leader = self.me; time.sleep(1); self.leader = None; os.close(file)"
KEPT = f"{LOCK}; self.leader = self.me"
STALE = "try: os.mkdir('/var/lock/a'); self.leader = self.me\nexcept OSError: pass"
LATE_FOLLOWER = (
    "self.leader = self.me or None\nif self.me == 0: time.sleep(9); self.leader = 1; time.sleep(1); self.leader = None"
)


@pytest.mark.parametrize(
    ("main", "members", "expected", "is_lock"),
    [
        (TURNS, SHARED, "holds", True),
        large(KEPT, SHARED, "holds", True),
        middle(STALE, SHARED, "violated", True),
        middle(KEPT, f"{SHARED}; announces = True", "violated", False),
        large(LATE_FOLLOWER, "", "violated", False),
    ],
)
def test_a_lock_recovers_if_some_node_leads_again(tmp_path, main, members, expected, is_lock):
    result = run(tmp_path, main, members, "recovery", crashes=int(is_lock))
    assert outcomes(result) == [expected]
    assert (LOCK_NOTE in result.notes) == is_lock
    if expected == "violated":
        verdict = result.verdict("recovery")
        assert ("no node leads again" in verdict.reason) == is_lock
        assert not re.search(r"(?i)\b(in|after|since) step \d", f"{verdict.reason} {verdict.why}")


@pytest.mark.parametrize("engine", ["simulate", middle("explorer")])
@pytest.mark.parametrize("seed", [0, *map(large, range(1, 4))])
def test_leader_within_is_the_longest_gap_of_a_schedule(tmp_path, seed, engine):
    random = Random(seed)
    phases = [(random.randint(1, 6) / 2, random.randint(1, 3)) for _ in range(3)]
    main = f"for gap, term in {phases}:\n self.until = None; time.sleep(gap); self.until = True; time.sleep(term)"
    members = "until = None; leader = property(lambda self: 0 if self.until else None)"
    if seed % 2:  # a lease, which ends between two steps
        turn = "self.until = time.monotonic() + term; time.sleep(term + gap)"
        main = f"while True:\n for gap, term in {phases}: {turn}"
        members = "leader = property(lambda self: 0 if time.monotonic() < self.until else None)"

    longest = max(gap for gap, _ in phases)
    for limit in (longest, longest - 0.1):
        (directory := tmp_path / str(limit)).mkdir()
        result = run(directory, main, f"{members}; leader_within = {limit}", "leader_within", engine=engine, n=1)
        assert outcomes(result) == ["violated" if limit < longest else "holds" if engine == "explorer" else "unknown"]


@pytest.mark.parametrize("engine", ["simulate", large("explorer")])
def test_time_passes_without_a_leader_although_nothing_waits(tmp_path, engine):
    result = run(tmp_path, STALE, f"{SHARED}; leader_within = 5", "leader_within", engine=engine, crashes=1)
    assert outcomes(result) == ["violated"]


CHIEF = """
link = socket.socket(type=socket.SOCK_DGRAM); link.bind(("", 9000)); self.leader = 0
if self.me == 0: link.sendto(b"lead", ("node1", 9000))
while True: time.sleep(1)
"""


@pytest.mark.parametrize("engine", ["simulate", middle("explorer")])
@pytest.mark.parametrize(
    ("needs_majority", "cuts", "is_late"), [(True, "0-all", True), (True, "0-1", False), (False, "0-all", False)]
)
def test_a_leader_that_no_majority_can_hear_does_not_count(tmp_path, engine, needs_majority, cuts, is_late):
    members = f"leader_within = 2; needs_majority = {needs_majority}"
    result = run(tmp_path, CHIEF, members, "leader_within", engine=engine, n=3, cut_links=cuts)
    assert (outcomes(result) == ["violated"]) == is_late
    if engine == "simulate":
        assert (result.outage.milliseconds > 2000) == is_late
        assert ("a leader that a majority can hear" in result.outage.note) == needs_majority


@pytest.mark.soundness
@pytest.mark.parametrize("name", [middle("recovery"), middle("leader_within")])
def test_a_server_does_not_replace_the_majority(tmp_path, name):
    members = f"{SHARED}; leader_within = 2; needs_majority = True"
    result = run(tmp_path, CHIEF, members, name, engine="explorer", n=3, cut_links="0-1+0-2")
    assert outcomes(result) == ["violated"]


ASKING = """
link = socket.socket(type=socket.SOCK_DGRAM); link.bind(("", 9000))
while self.me and self.leader is None:
    time.sleep(2); link.sendto(b"lead", ("node0", 9000))
link.recv(9); link.close(); self.leader = 0
"""


@pytest.mark.parametrize(
    "fault", [middle("losses"), *map(large, ["pauses", "partitions", "drift", "late_starts", "delays"])]
)
def test_the_time_without_a_leader_counts_from_the_last_fault(tmp_path, fault):
    result = run(tmp_path, ASKING, "leader_within = Param(2)", "leader_within", room=2, **{fault: 1})
    assert outcomes(result) == ["holds"]


@pytest.mark.parametrize("limit", ["'10 s'", "-1", "True"])
def test_leader_within_is_a_number_of_seconds(tmp_path, limit):
    with pytest.raises(ModelMistake, match="give a number of seconds"):
        run(tmp_path, "pass", f"leader_within = {limit}")


EXITS = [
    "sys.exit(1)",
    "sys.exit()",
    "sys.exit('busy')",
    "os._exit(3)",
    "raise SystemExit(258)",
    "os.kill(os.getpid(), 9)",
    "os.kill(os.getpid(), signal.SIGTERM)",
    "signal.signal(signal.SIGTERM, lambda *_: sys.exit(4)); signal.raise_signal(signal.SIGTERM)",
    "signal.signal(signal.SIGHUP, signal.SIG_IGN); os.kill(os.getpid(), signal.SIGHUP); sys.exit(5)",
]


@pytest.mark.parametrize("ending", [EXITS[0], *map(large, EXITS[1:])])
def test_a_process_ends_with_the_status_of_linux_and_does_not_lead(tmp_path, ending):
    result = run(tmp_path, f"{KEPT}; time.sleep(1); {ending}", SHARED, "uniqueness", "agreement")
    real = subprocess.run([sys.executable, "-c", f"{TOP}; {ending}"], capture_output=True, check=False).returncode
    assert outcomes(result) == ["holds", "violated" if real else "holds"]

    statuses = {local.machine.exit_status for local in result.model._tables.numbering.states}
    assert statuses == {None, real if real >= 0 else 128 - real}


@pytest.mark.parametrize(
    ("main", "expected"),
    [
        middle("self.leader = self.me; sys.exit()", ["violated", "holds", "holds"]),
        large("self.leader = 1; sys.exit()", ["holds", "holds", "holds"]),
        large("self.leader = 1 - self.me; sys.exit()", ["holds", "violated", "violated"]),
        large("self.leader = 1\nif self.me: sys.exit()", ["holds", "violated", "holds"]),
        large("if self.me: sys.exit(1)\nself.leader = 0", ["holds", "holds", "holds"]),
        large("self.leader = 0; time.sleep(1)\nif self.me: self.leader = None; sys.exit()", ["holds"] * 3),
    ],
)
def test_an_election_whose_processes_exit_is_judged(tmp_path, main, expected):
    assert outcomes(run(tmp_path, main, "", "uniqueness", "agreement", "termination")) == expected


@pytest.mark.parametrize(("status", "expected"), [("1", "violated"), middle("0", "holds"), middle("self.me", "holds")])
def test_leaders_that_all_fail_have_not_finished_an_election(tmp_path, status, expected):
    main = f"{KEPT}; time.sleep(1); sys.exit({status})"
    result = run(tmp_path, main, f"{SHARED}; leader_within = 2", "recovery", "leader_within")
    assert outcomes(result) == [expected] * 2


HESITANT = """
while True:
    try: socket.create_connection(("cache", 6379)).close(); self.leader = 0
    except OSError: self.leader = None
    time.sleep(1)
"""
CACHE = "cache = Party('cache', actor=RedisServer, crashes=1)"


@pytest.mark.parametrize(
    ("members", "expected"),
    [
        (f"{CACHE}; {SHARED}", "violated"),
        (CACHE, "holds"),
        middle(f"{CACHE}; leader_needs = ()", "violated"),
        middle(f"{CACHE}; {SHARED}; leader_needs = ('cache',)", "holds"),
        middle("cache = Party('cache', count=3, actor=RedisServer, crashes=1)", "violated"),
    ],
)
def test_only_a_party_that_a_leader_needs_stops_the_count(tmp_path, members, expected):
    result = run(tmp_path, HESITANT, f"{members}; leader_within = 2", "leader_within", n=1)
    assert outcomes(result) == [expected]
    assert any("while cache is down (see leader_needs" in line for line in result.assumptions) == (expected == "holds")


def test_leader_needs_names_parties(tmp_path):
    with pytest.raises(ModelMistake, match="leader_needs has 'store', which is no party"):
        run(tmp_path, "pass", f"{CACHE}; leader_needs = 'store'")


CLEANER = "Cleaner(path)"
LEFTOVERS = [
    f"self.kept = {CLEANER}",
    "self.kept = open(path, 'w'); self.kept.write('buffered')",
    "atexit.register(os.remove, path); atexit.unregister(os.remove)",
    "atexit.register(os.remove, path)",
]


@pytest.mark.parametrize("ending", ["sys.exit(1)", large("os._exit(1)")])
@pytest.mark.parametrize("leftover", [middle(LEFTOVERS[0]), *map(large, LEFTOVERS[1:])])
def test_an_exit_leaves_the_files_as_python_does(tmp_path, leftover, ending):
    life = f"open(path, 'w').close(); {leftover}; {ending}"
    file = tmp_path / "real"
    subprocess.run([sys.executable, "-c", f"{TOP}; path = {str(file)!r}; self = lambda: 0; {life}"], check=False)
    main = f"""
    path = '/var/lock/a'
    if self.me: {life}
    time.sleep(1)
    assert (os.path.exists(path) and open(path).read()) == {file.exists() and file.read_text()!r}
    self.leader = 0
    """
    assert outcomes(run(tmp_path, main, SHARED, "uniqueness")) == ["holds"]


@pytest.mark.parametrize("kept", [middle("None"), large(CLEANER)])
@pytest.mark.parametrize(("mode", "expected"), [("LOCK_SH", "violated"), large("LOCK_EX", "holds")])
def test_a_leader_is_seen_although_it_exits_at_once(tmp_path, kept, mode, expected):
    file = "file" if kept == "None" else "self.file"
    main = f"""
    path = '/var/lock/other'; self.kept = {kept}
    {file} = open('/var/lock/a', 'w'); fcntl.flock({file}, fcntl.{mode}); self.leader = self.me; sys.exit()
    """
    result = run(tmp_path, main, SHARED, "uniqueness")
    assert outcomes(result) == [expected] and not result.verdict("uniqueness").vacuous


@pytest.mark.parametrize("engine", ["simulate", large("explorer")])
@pytest.mark.parametrize("wait", ["os.path.exists('/var/lock/a')", large("time.sleep(0.01)")])
def test_the_file_of_the_class_may_wait_while_it_is_imported(tmp_path, wait, engine):
    path = write_program(tmp_path, "self.leader = self.me", f"import os, time; {wait}", SHARED)
    options = {"runs": 3, "steps": 50} if engine == "simulate" else {}
    assert "uniqueness" in check(str(path), engine=engine, options=options, properties="uniqueness", n=2).violated


def test_live_runs_without_a_leader_name_the_swallowed_error(tmp_path):
    result = run(tmp_path, "try: self.leader = int('x')\nexcept ValueError: pass", "", "uniqueness", engine="simulate")
    assert any("no node leads in any live run" in note and "catches ValueError" in note for note in result.notes)


def test_a_keyboard_interrupt_of_the_program_is_not_the_users(tmp_path):
    result = run(tmp_path, "raise KeyboardInterrupt", "", "uniqueness", engine="simulate")
    assert not result.interrupted and "KeyboardInterrupt" in result.verdict("no model error").reason


@pytest.mark.parametrize("probe", [middle("os.kill(pid, 0)"), large("os.stat(f'/proc/{pid}/')")])
def test_a_pid_file_is_stale_exactly_if_its_process_has_ended(tmp_path, probe):
    main = f"""
    while self.leader is None:
        {LOCK}
        try:
            pid = int(os.readlink('/var/lock/pid')); {probe}
        except OSError:
            os.symlink(str(os.getpid()), '/var/lock/new{{}}'.format(self.me))
            os.rename('/var/lock/new{{}}'.format(self.me), '/var/lock/pid')
            self.leader = self.me
        os.close(file); time.sleep(1)
    """
    assert outcomes(run(tmp_path, main, SHARED, "uniqueness", "recovery", crashes=1)) == ["holds", "holds"]


@pytest.mark.parametrize(
    ("main", "expect"),
    [
        middle(KEPT, 'agreement = "violated"'),
        large(f"{KEPT}; time.sleep(1); sys.exit(self.me)", 'no_model_error = "model error", agreement = "unknown"'),
    ],
)
def test_a_recorded_false_alarm_fails_from_any_machine(tmp_path, capsys, main, expect):
    write_program(tmp_path, main, TOP, f"{SHARED}; claims = ('agreement',)")
    suite = tmp_path / "suite.toml"
    for machine in (3, 4):
        text = f"""
        model = "node.py"
        [[configuration]]
        parameters = {{ n = 2 }}
        machine = {machine}
        expect = {{ {expect} }}
        """
        suite.write_text(textwrap.dedent(text))
        assert conclave(["check", str(suite)]) == 1
        assert "--record" in capsys.readouterr().out


@pytest.mark.parametrize(
    ("wait", "work", "outcome"),
    [
        pytest.param("pass", "time.sleep(1); os.rmdir('/var/lock/a')", "unknown", marks=pytest.mark.quick),
        middle("time.sleep(1)", "time.sleep(1); os.rmdir('/var/lock/a')", "violated"),
        middle("pass", "pass", "holds"),
    ],
)
def test_nothing_is_proved_if_a_node_polls_without_letting_time_pass(tmp_path, wait, work, outcome):
    main = f"""
    while self.leader is None:
        try: os.mkdir('/var/lock/a'); self.leader = self.me
        except OSError: {wait}
    {work}
    """
    assert outcomes(run(tmp_path, main, SHARED, "uniqueness")) == [outcome]


@pytest.mark.quick
def test_an_idle_program_gets_no_advice_about_on_start(tmp_path):
    with pytest.warns(match="only one state"):
        [warning] = run(tmp_path, "self.leader = 0", "", "uniqueness").warnings
    assert "on_start" not in warning.remedy


@pytest.mark.parametrize(
    ("start", "wait"), [pytest.param(400, "pass", marks=pytest.mark.quick), middle(0, "tries = (tries + 1) % 200")]
)
def test_polling_is_noticed_if_it_starts_late_or_counts(tmp_path, start, wait):
    main = f"""
    tries = 0; time.sleep({start})
    while self.leader is None:
        try: os.mkdir('/var/lock/a'); self.leader = self.me
        except OSError: {wait}
    time.sleep(1); os.rmdir('/var/lock/a')
    """
    assert outcomes(run(tmp_path, main, SHARED, "uniqueness")) == ["unknown"]


@pytest.mark.quick
def test_polling_is_noticed_if_it_can_give_up_by_chance(tmp_path):
    main = """
    import random
    if self.me: time.sleep(1)
    self.leader = self.me
    if not self.me:
        while not os.path.exists('/var/lock/a') and random.random() > 1e-9: pass
        self.leader = None
    """
    assert outcomes(run(tmp_path, main, SHARED, "uniqueness")) == ["unknown"]


@pytest.mark.middle
def test_polling_stops_no_time_if_another_node_ends_it_in_the_same_tick(tmp_path):
    main = """
    if self.me: os.mkdir('/var/lock/a'); time.sleep(1); self.leader = self.me
    while not os.path.exists('/var/lock/a'): pass
    """
    assert outcomes(run(tmp_path, main, SHARED, "uniqueness")) == ["holds"]


@pytest.mark.quick
def test_polling_is_noticed_if_it_follows_a_late_fault(tmp_path):
    main = """
    while os.path.exists('ran') and not os.path.exists('/var/lock/a'): pass
    if self.me: time.sleep(40); open('ran', 'w').close()
    while True: time.sleep(1)
    """
    assert outcomes(run(tmp_path, main, SHARED, "uniqueness", crashes=1, restarts=1)) == ["unknown"]


@pytest.mark.parametrize("seed", [middle(0), large(1), large(2)])
def test_polling_is_noticed_after_rare_choices(tmp_path, seed):
    main = f"""
    import random
    for needed in {Random(seed).choices(range(3), k=8)}:
        time.sleep(1)
        if not self.me or random.randrange(3) != needed: break
    else:
        while not os.path.exists('/var/lock/a'): pass
    while True: time.sleep(1)
    """
    assert "a loop of node 1 and" in run(tmp_path, main, SHARED, "uniqueness").verdict("uniqueness").reason
