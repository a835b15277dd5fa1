"""The fault ``suspends`` as a user meets it: its verdicts, its words, its refusals, and models that have its names."""

import pytest

from conclave import (
    Election,
    Instant,
    Map,
    Optional,
    Param,
    Range,
    Timer,
    Var,
    check,
    check_faults,
    fault,
    invariant,
    override,
    restart_timer,
    rule,
    timeout,
    when,
)
from conclave.command.main import main
from conclave.errors import UsageError
from conclave.hints.faults.faults import faults_of
from conclave.semantics.interpreter.interpreter import Interpreter


class MonotonicLease(Election):
    """The row lasts for 15000. Its holder renews it within 5000, and steps down after 14500."""

    n = Param(2)
    claims = ("uniqueness",)

    expires_at = Var(Instant)
    until = Map(Election.Node, Instant)

    @timeout(i=Election.Node, after=(4000, 5000))
    def acquire(self, i):
        if self.is_leader(i) or self.now(i) >= self.expires_at:
            self.expires_at = self.now(i) + 15000
            self.until[i] = self.monotonic(i) + 14500

    def is_leader(self, i):
        return self.monotonic(i) < self.until[i]


class TimerLease(Election):
    """The row expires in real time, and each node counts its own lease."""

    n = Param(2)
    claims = ("uniqueness",)

    holder = Var(Optional(Election.Node))
    row = Timer(most=3)
    own = Timer(Election.Node, most=3)

    @rule(i=Election.Node)
    def acquire(self, i):
        when(self.holder == i or self.row == 0)
        self.holder = i
        self.row = 3
        self.own[i] = 3

    @rule(i=Election.Node, prompt=True)
    def release(self, i):
        when(self.holder == i and self.own[i] == 0)
        self.holder = None

    def is_leader(self, i):
        return self.own[i] > 0


def uniqueness(model, **settings):
    return check(model, properties="uniqueness", threads=1, **settings).verdict("uniqueness")


@pytest.mark.parametrize("cls", [MonotonicLease, TimerLease])
def test_a_lease_on_the_own_clock_survives_a_pause_but_no_suspend(cls):
    proof = uniqueness(cls, pauses=1)
    assert proof.sign == "✓"
    assert "the clocks of a paused node run on (see suspends=)" in map(str, proof.assumptions)

    violation = uniqueness(cls, suspends=1)
    assert violation.sign == "✗"
    assert {"suspend", "wake_up"} <= {step.rule.name for step in violation.trace}


@pytest.mark.parametrize(("pauses", "length", "sign"), [(0, 9999, "✓"), (0, 10000, "✗"), (1, 500, "✓"), (1, 501, "✗")])
def test_a_given_length_is_a_part_of_the_question(pauses, length, sign):
    assert uniqueness(MonotonicLease, pauses=pauses, suspends=1, suspend_length=length).sign == sign


def test_a_lease_on_the_wall_clock_holds_for_the_lengths_that_it_names(capsys):
    assert main(["run", "row-lease", "n=2", "suspends=1", "--property", "uniqueness", "--wider", "2"]) == 0
    assert "◐ uniqueness  holds for suspends of 10000, 20000 and 40000" in capsys.readouterr().out


class HalfwayAlarm(Election):
    """The node rings at 80 plus its suspend. Half the default length of 200 puts that between the two marks."""

    n = Param(1)
    claims = ()
    has_rung = Var(bool)
    passed = Var(Range(3))
    is_between = Var(bool)

    @timeout(after=120)
    def mark(self):
        when(self.passed < 2)
        self.passed += 1

    @timeout(i=Election.Node, after=80)
    def ring(self, i):
        when(not self.has_rung)
        self.has_rung = True
        self.is_between = self.passed == 1

    def is_leader(self, i):
        return True

    @invariant
    def never_between(self):
        return not self.is_between


def test_wider_limits_try_shorter_suspends_and_their_runs_replay(tmp_path, capsys):
    model = f"{__file__}:HalfwayAlarm"
    assert check(HalfwayAlarm, suspends=1, suspend_length=200).holds
    run = str(tmp_path / "run.json")
    assert main(["run", model, "suspends=1", "--wider", "2", "--property", "never between", "--save", run]) == 1
    capsys.readouterr()
    assert main(["replay", run, "--all", "--why", "is_between"]) == 1
    output = capsys.readouterr().out
    assert "suspend for 80" in output
    assert "timer ran 80 from the start" in output


def test_a_suspended_node_does_not_restart():
    model = TimerLease(suspends=1, crashes=1, restarts=1)
    interpreter = Interpreter(model)
    state = next(model.initial_states())
    for name, may_restart in (("suspend", False), ("crash", False), ("wake_up", True)):
        state = interpreter.outcomes(state, [name])[0].state
        assert bool(interpreter.outcomes(state, ["restart"])) == may_restart


def test_the_table_of_faults_has_the_row():
    off = dict.fromkeys(("crashes", "restarts", "losses", "partitions", "wrong_suspicions", "drift"), 0)
    table = check_faults(TimerLease, **off)
    assert "uniqueness" in table.row("suspend").violated
    assert not table.row("pause").violated


class Mixed(MonotonicLease):
    patience = Timer(Election.Node, most=3)


class SharedTimer(Election):
    row = Timer(most=3)


class Watchful(Election):
    """Node 0 leads until it crashes, or its watchdog of 30 expires before its heartbeat of 10."""

    n = Param(2)
    has_quit = Var(bool)

    @timeout(i=Election.Node, after=10)
    def beat(self, i):
        when(i == 0 and not self.has_quit)
        restart_timer(self.quit)

    @timeout(after=30)
    def quit(self):
        when(not self.has_quit)
        self.has_quit = True

    def is_leader(self, i):
        return i == 0 and not self.has_quit

    def leader_of(self, i):
        return None if self.has_quit else 0


class NeverPaused(MonotonicLease):
    @override
    def is_paused(self, i):
        return False


@pytest.mark.parametrize(
    ("model", "settings", "message"),
    [
        ("bully", {}, "has no parameter suspends; it needs an Election with"),
        (SharedTimer, {}, "no timer runs on the clock of a node"),
        (Mixed, {}, "cannot stop the Timer patience"),
        (NeverPaused, {}, "let its is_paused"),
        (MonotonicLease, {"drift_rate": "1%"}, "does not work with drift_rate"),
        (TimerLease, {"drift": 1}, "does not work with drift"),
        (MonotonicLease, {"suspend_length": 2**30}, "is too long"),
        (Watchful, {"early_timeouts": "any"}, "suspends needs durations"),
        (TimerLease, {"engine": "every-n"}, "every-n stops no clocks"),
    ],
)
def test_what_cannot_have_the_fault_refuses_it(model, settings, message):
    with pytest.raises(UsageError, match=message):
        check(model, **{"suspends": 1, **settings})


def test_a_length_without_a_suspend_gets_a_warning():
    with pytest.warns(match="suspend_length=5 has no effect"):
        check(MonotonicLease, suspend_length=5)


@pytest.mark.parametrize(("length", "sign"), [(19, "✓"), (20, "✗")])
def test_the_table_of_faults_takes_a_length_for_its_row(length, sign, capsys):
    main(["faults", f"{__file__}:Watchful", f"suspend_length={length}", "--property", "no_deposal"])
    assert f"{sign} suspend " in capsys.readouterr().out


def test_a_given_length_does_not_hide_which_fault_deposes_the_leader():
    result = check(Watchful, properties="stability", suspends=1, suspend_length=5, pauses=1)
    (note,) = (note for note in result.notes if "deposes" in note)
    assert note.startswith("pause deposes") and "suspends=1" not in note


class OwnParameter(TimerLease):
    suspends = Param(0)

    @invariant
    def is_modest(self):
        return self.suspends < 5


class OwnVariable(TimerLease):
    suspends = Var(bool)


class OwnMethod(TimerLease):
    def suspends(self):
        return False


class OwnFault(TimerLease):
    @fault(i=Election.Node)
    def suspend(self, i):
        self.own[i] = 0


@pytest.mark.parametrize("cls", [OwnVariable, OwnMethod, OwnFault])
def test_a_model_keeps_its_own_suspends(cls):
    model = cls()
    assert not any(rule.ends_suspend for rule in model.rules)
    assert all(fault.values != {"suspends": 1} for fault in faults_of(cls))


class OwnSteps(MonotonicLease):
    suspend_length = Var(bool, initial=True)

    def suspend(self):
        pass

    @rule(i=Election.Node)
    def wake_up(self, i):
        when(not self.suspend_length)


def test_a_parameter_of_that_name_is_the_fault_even_if_it_is_read():
    assert any(rule.ends_suspend for rule in OwnParameter(suspends=1).rules)


def test_the_fault_takes_other_names_if_the_model_has_its_steps():
    steps = [str(step.step) for step in uniqueness(OwnSteps, suspends=1).trace]
    assert any(step.startswith("suspend_(") and "length=20000" in step for step in steps)
    assert any(step.startswith("wake_up_(") for step in steps)


class Countdown(Election):
    """The row expires 5000 after it is taken, and its holder steps down after ``lease``."""

    n = Param(2)
    lease = Param(3000)
    claims = ("uniqueness",)

    is_taken = Var(bool)
    leads = Map(Election.Node, bool)

    @timeout(i=Election.Node, after=1000)
    def take(self, i):
        when(not self.is_taken)
        self.is_taken = True
        self.leads[i] = True

    @timeout(i=Election.Node, after=lease)
    def step_down(self, i):
        when(self.leads[i])
        self.leads[i] = False

    @timeout(after=5000)
    def expire(self):
        when(self.is_taken)
        self.is_taken = False

    def is_leader(self, i):
        return self.leads[i]


def test_the_remedy_counts_a_suspend_beside_the_timer_that_it_stops(capsys, trials):
    main(["run", f"{__file__}:Countdown", "suspends=1", "suspend_length=3500", "lease=2500"])
    longest_lease = 5000 + 1000 - 3500 - 1  # it must end before the row has expired and the rival has waited
    assert f"With lease={longest_lease}, uniqueness holds." in " ".join(capsys.readouterr().out.split())
