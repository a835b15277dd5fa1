"""What the recording of a step and the history of a run say about small models."""

from functools import wraps

from conclave import (
    Coordination,
    Election,
    Instant,
    Model,
    Param,
    Range,
    Timer,
    Var,
    rule,
    timeout,
    when,
)
from conclave.explaining.why.slicing.history import History, StartCause
from conclave.explaining.why.slicing.possible_effects import possible_effects
from conclave.hints.recording.events import Cell, ValueKind, inputs_of
from conclave.hints.recording.recorder import Recorder
from conclave.language.steps import Step
from conclave.language.timeouts.timing import timing_of
from tests.explaining.why.histories import Watch, history_of


def watched() -> History:
    return history_of(Watch(crashes=1), 2, "stand(i=0", 1, "beat(i=0", "on_beat", "crash(i=0")


def readings(values) -> dict[str, str]:
    return {value.name: value.shown for value in inputs_of(values)}


def results(branches) -> list[tuple[str, bool]]:
    return [(branch.site.text, branch.result) for branch in branches]


def test_a_local_leads_to_the_write_that_it_has_read() -> None:
    receipt = watched().recording(5)
    values = receipt.branches[-1].values
    assert readings(values) == {"count": "1", "quorum": "2", "len(heard[i])": "1", "heard[1]": "{0}", "i": "1"}
    assert [value.write.site.text for value in inputs_of(values) if value.write] == ["self.heard[i].add(sender)"]


def test_an_early_return_controls_what_follows() -> None:
    controls = watched().recording(5).restarts[0].controls
    assert results(controls) == [("if not message.is_fresh", False)]
    assert [(value.kind, value.name) for value in controls[0].values] == [(ValueKind.MESSAGE, "message.is_fresh")]


def test_a_disabled_step_has_the_operand_that_stops_it() -> None:
    history = watched()
    guard = history.recorder.step(history.trace.states[2], history.trace[1].step).false_guard
    assert guard and results(guard.operands) == [("not self.leads[i]", False)]


def test_a_write_of_the_same_value_is_no_change() -> None:
    history = watched()
    assert history.last_write(Cell("leads", (1,)), 6).number == 5
    assert history.last_change(Cell("leads", (1,)), 6) == (0, None)


def test_a_crash_shows_only_the_lines_of_the_author() -> None:
    crash = watched().recording(6)
    assert [write.site.text for write in crash.writes] == ["self.leads[i] = leads"]
    assert not crash.branches


def test_a_message_has_its_sending_line() -> None:
    sender = watched().sender(5)
    assert sender and sender.send and sender.number == 4
    assert results(sender.send.controls) == [("when(self.leads[i])", True)]


def test_each_start_of_a_timer() -> None:
    history = watched()
    timers = timing_of(history.model).timers
    enabling = history.recording(2).writes[0]
    restart = history.recording(5).restarts[0]
    assert history.timer_start(timers["stand", 1], 4) == (0, StartCause.INITIAL, None, 200, 300, 300, None)
    assert history.timer_start(timers["stand", 1], 6) == (5, StartCause.RESTART, restart, 200, 300, 0, None)
    assert history.timer_start(timers["beat", 0], 3) == (2, StartCause.ENABLED, enabling, 100, 100, 100, None)
    assert history.timer_start(timers["beat", 0], 5) == (4, StartCause.EXPIRY, None, 100, 100, 0, None)
    assert history.timer_start(timers["beat", 0], 6) is None


def test_a_computed_duration_has_its_sources() -> None:
    class Patient(Watch):
        def patience(self):
            return self.quorum + 1

        @timeout(i=Election.Node, after=lambda m, i: 100 * m.patience())
        def give_up(self, i):
            self.become(i, False)

    history = history_of(Patient())
    timers = timing_of(history.model).timers
    assert readings(history.duration_sources(timers["give_up", 0], 0)) == {"patience()": "3", "quorum": "2"}
    assert not history.duration_sources(timers["beat", 0], 0)


def test_constants_pass_through_helpers_and_super() -> None:
    class Derived(Watch):
        def become(self, i, leads):
            super().become(i, leads=leads)

    constants = {line.rule.name: line.constant for line in possible_effects(Derived(crashes=1)) if line.name == "leads"}
    assert (constants["stand"], constants["on_beat"], constants["crash"]) == (True, False, False)


def test_an_early_return_stops_a_line() -> None:
    history = watched()
    line = next(line for line in possible_effects(history.model) if "clear" in line.site.text)
    assert results([line.stopped_by(history.recording(5))]) == [("if count < self.quorum", True)]


def test_a_quantifier_keeps_the_element_that_decides() -> None:
    history = watched()
    recording = history.recorder.call(lambda m: all(m.is_leader(i) for i in m.Node), history.trace.states[2])
    assert recording.result is False
    assert [value.name for value in inputs_of(recording.values) if value.cell] == ["leads[1]"]


def test_instants_and_timers_over_a_long_wait() -> None:
    class Lease(Election):
        n = Param(1)
        until = Var(Instant)
        left = Timer(most=9000)

        @rule(i=Election.Node, fair=None)
        def take(self, i):
            self.until = self.now(i) + 9000
            self.left = 9000

        def is_leader(self, i):
            return self.now(i) < self.until and self.left > 0

    history = history_of(Lease(), "take", 5000)
    values = history.recorder.call(Lease.is_leader, history.trace.states[2], 0).values
    assert readings(values) == {"is_leader(0)": "True", "now(0)": "5000", "until": "9000", "left": "4000", "i": "0"}
    assert history.last_write(Cell("left"), 2) == (2, None)
    assert history.last_assignment(Cell("left"), 2).number == 1


def test_a_local_depends_on_the_case_that_has_not_assigned_it() -> None:
    class Flag(Model):
        x = Var(Range(3))
        y = Var(bool)

        @rule
        def go(self):
            found = False
            match self.x:
                case 1:
                    found = True
            self.y = found

    (write,) = history_of(Flag(), "go").recording(1).writes
    assert not write.controls
    assert results(write.sources[0].branches) == [("case 1", False)]


def test_code_that_cannot_be_rewritten_still_runs() -> None:
    def twice(method):
        return wraps(method)(lambda self: (method(self), method(self)))

    class Opaque(Model):
        x = Var(Range(9))
        without_source = eval("lambda self: setattr(self, 'x', self.x + 3)")

        def __amount(self):
            return 1

        def amount(self):
            return self.__amount()

        @twice
        def bump(self):
            self.x += self.amount()

        @rule
        def go(self):
            self.without_source()
            self.bump()

    recording = Recorder(Opaque()).step((0,), Step("go", ()))
    assert recording.state == (5,)
    assert [(write.before, write.after) for write in recording.writes] == [(0, 3), (3, 4), (4, 5)]


def test_a_method_of_the_environment_leads_to_its_cells() -> None:
    history = watched()
    (call,) = history.recorder.call(lambda m: m.is_alive(0), history.trace.states[6]).values
    assert [history.last_write(value.cell, 6) for value in call.sources if value.cell] == [(6, None)]


def test_an_operand_stops_the_lines_of_a_later_one() -> None:
    class Short(Model):
        x = Var(Range(3))

        def bump(self):
            self.x += 1
            return True

        @rule
        def go(self):
            if self.x == 2:
                when(False)
            elif self.x == 1 and self.bump():
                pass

    (line,) = possible_effects(Short())
    stop = line.stopped_by(history_of(Short(), "go").recording(1))
    assert results([stop]) == [("elif self.x == 1 and self.bump()", False)]


def test_a_call_of_the_service_is_the_line_that_writes() -> None:
    class Grab(Coordination):
        @rule(i=Election.Node)
        def grab(self, i):
            self.write(i)

        def is_leader(self, i):
            return self.holder == i

    history = history_of(Grab(), "grab")
    write = history.last_write(Cell("holder"), 1).write
    assert write and write.site.text == "self.write(i)"
    assert [line.site for line in possible_effects(history.model) if line.name == "holder"] == [write.site]
