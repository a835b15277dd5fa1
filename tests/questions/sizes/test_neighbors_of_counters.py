"""A number that grows forever is searched for all values, whatever the sizes of its neighbors need."""

import pytest

from conclave import Fifo, Model, Param, Range, Var, check, invariant, rule, when


class Terms(Model):
    term = Var(int)

    @rule
    def next_term(self):
        self.term += 1


class Withdraws(Terms):
    voted_for = Var(int)

    @rule
    def withdraw(self):
        when(self.term >= 5)
        self.voted_for = -1

    @invariant
    def claim(self):
        return self.voted_for >= -1


class Borrows(Terms):
    debt = Var(int)

    @rule
    def borrow(self):
        when(self.term >= 5 and self.debt > -9)
        self.term += 1
        self.debt -= 1

    @invariant
    def claim(self):
        return self.debt >= -9


class Logs(Terms):
    log = Fifo(bool)

    @rule
    def write(self):
        when(self.term >= 5 and len(self.log) < 7)
        self.term += 1
        self.log.append(True)

    @invariant
    def claim(self):
        return len(self.log) <= 7


class Sinks(Terms):
    debt = Var(int)

    @rule
    def borrow(self):
        when(self.term >= 5)
        self.debt -= 1

    @invariant
    def claim(self):
        return self.debt <= 0


@pytest.mark.parametrize("model", [Withdraws, Borrows, Logs])
def test_a_size_that_overflows_late_is_enlarged(model):
    assert check(model).verdict("claim").sign == "✓"


def test_a_number_that_falls_forever_gets_no_full_proof():
    assert check(Sinks).verdict("claim").sign in "◐?"


class Backoff(Model):
    lag = Param(25)
    sent = Var(int)
    acked = Var(int)
    attempts = Var(int)
    delay = Var(Range(1000), initial=1)

    @rule
    def beat(self):
        self.sent += 1

    @rule
    def reconnect(self):
        when(self.sent - self.acked > self.lag)
        self.acked = self.sent
        self.attempts = min(self.attempts + 1, 9)

    @rule
    def back_off(self):
        self.delay = 2**self.attempts

    @invariant
    def claim(self):
        return self.delay < 512


class BackoffAtOnce(Backoff):
    back_off = None

    @rule
    def reconnect(self):
        when(self.sent == self.acked + self.lag + 1)
        self.acked = self.sent
        self.attempts = min(self.attempts + 1, 9)
        self.delay = 2**self.attempts


@pytest.mark.parametrize(("model", "last_steps"), [(Backoff, 1), (BackoffAtOnce, 0)])
@pytest.mark.parametrize("lag", [25, 31])
def test_an_offset_beside_an_exponent_hides_no_bug(model, last_steps, lag):
    verdict = check(model, lag=lag).verdict("claim")
    assert verdict.sign == "✗"
    assert len(verdict.trace) == 9 * (lag + 2) + last_steps
