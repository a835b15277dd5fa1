"""Families of false claims that a limit of a prover can make look true. Each counterexample needs ``far`` steps."""

from conclave import (
    Coordination,
    Counter,
    Crashes,
    Fifo,
    Map,
    Network,
    Param,
    Range,
    Record,
    Var,
    eventually,
    eventually_always,
    invariant,
    lemma,
    measure,
    receive,
    rule,
    temporal,
    when,
    within,
)


class Tries(Crashes):
    """A node tries ``far`` times. No rule sets ``done``."""

    n = Param(2)
    far = Param(9)
    tries = Var(Range(far + 1))
    done = Var(bool)

    @rule(i=Crashes.Node)
    def retry(self, i):
        when(i == 0 and self.tries < self.far)
        self.tries += 1
        self.note()

    def note(self):
        pass

    def is_done(self):
        return self.done

    @temporal
    def goal(self):
        return eventually(self.is_done)


class OpenInt(Tries):
    tries = Var(int)


class OpenQueue(Tries):
    log = Fifo(bool)

    def note(self):
        self.log.append(True)

    @lemma
    def tied(self):
        return len(self.log) == self.tries


class Distance(Tries):
    Term = Counter(spread=2)
    mine = Var(Term)
    theirs = Var(Term)

    def note(self):
        self.mine += 1

    @lemma
    def tied(self):
        return self.mine - self.theirs == self.tries


class Sum(Distance):
    @lemma
    def tied(self):
        return self.mine == self.theirs + self.tries


class Leap(Distance):
    def note(self):
        self.mine += self.far

    @lemma
    def tied(self):
        return self.tries == 0


class Chain(Distance):
    """Only the order of counters is used, but they all differ."""

    log = Fifo(Distance.Term, capacity=5)

    @rule(i=Crashes.Node)
    def retry(self, i):
        when(i == 0 and self.tries < 5)
        self.tries += 1
        self.log.append(self.mine)
        self.mine += 1

    @lemma
    def tied(self):
        is_sorted = all(self.log[k] < self.log[k + 1] for k in range(4) if k + 1 < len(self.log))
        return len(self.log) == self.tries and is_sorted and all(term < self.mine for term in self.log)


class Reset(Distance):
    """A rule reads the distance, and no lemma does."""

    def note(self):
        self.mine += 1
        if self.mine - self.theirs >= self.far - 1:
            self.tries = 0

    def is_done(self):
        return self.tries == self.far

    @lemma
    def tied(self):
        return self.tries >= 0


class Dead(Crashes):
    """Once a node has crashed, the other one gets ahead of it without a bound."""

    n = Param(2)
    crashes = Param(1)
    far = Param(9)
    Term = Counter(spread=2)
    term = Map(Crashes.Node, Term)
    tries = Map(Crashes.Node, Range(far + 1))

    @rule(i=Crashes.Node)
    def retry(self, i):
        when(self.may_try(i) and self.tries[i] < self.far)
        self.tries[i] += 1
        self.term[i] += 1

    def may_try(self, i):
        return True

    @lemma
    def tied(self):
        return self.term[0] - self.term[1] == self.tries[0] - self.tries[1]

    @invariant
    def close(self):
        return self.tries[0] - self.tries[1] < self.far

    @temporal
    def goal(self):
        return eventually_always(self.close)


class DeadConstant(Dead):
    def may_try(self, i):
        return i == 0


class DeadInRecord(Dead):
    term = Map(Crashes.Node, Record(number=Dead.Term, is_used=bool))

    @rule(i=Crashes.Node)
    def retry(self, i):
        when(self.tries[i] < self.far)
        self.tries[i] += 1
        self.term[i].number += 1

    @lemma
    def tied(self):
        return self.term[0].number - self.term[1].number == self.tries[0] - self.tries[1]


class Files(Coordination):
    n = Param(2)
    far = Param(3)
    tries = Var(Range(far + 1))

    @rule(i=Coordination.Node)
    def join(self, i):
        when(i == 0 and self.tries < self.far)
        self.create(i)
        self.tries += 1

    def is_leader(self, i):
        return False

    @lemma
    def tied(self):
        return len(self.files) == self.tries

    @invariant
    def close(self):
        return self.tries <= self.n

    @temporal
    def goal(self):
        return eventually_always(self.close)


class Bounded(Tries):
    """Without its bound, it tries forever."""

    @rule(i=Crashes.Node)
    def retry(self, i):
        when(not self.done)
        within(self.tries < self.far)
        self.tries += 1

    @measure
    def tries_left(self):
        return self.far - self.tries

    @invariant
    def close(self):
        return self.tries <= self.far + 1


class BoundedInALoop(Bounded):
    @rule(i=Crashes.Node)
    def retry(self, i):
        for j in self.Node:
            if j == i:
                within(self.tries < self.far)
        self.tries += 1


class BoundedElsewhere(Bounded):
    """The rule with the bound is not the one that counts."""

    is_ready = Var(bool)

    @rule(i=Crashes.Node)
    def prepare(self, i):
        when(not self.is_ready)
        within(self.tries < self.far)
        self.is_ready = True

    @rule(i=Crashes.Node)
    def retry(self, i):
        when(self.is_ready)
        self.is_ready = False
        self.tries += 1

    @measure
    def unprepared(self):
        return not self.is_ready


class BoundedMessage(Bounded):
    """Only the message has a range."""

    tries = Var(int)
    net = Network(Crashes.Node, carries=Range(Tries.far), capacity=2)

    @rule(i=Crashes.Node)
    def retry(self, i):
        when(not self.net.between(i, i))
        within(self.tries < self.far)
        self.net.send(i, i, self.tries)
        self.tries += 1

    @receive(net)
    def hear(self, i, sender, number):
        self.done = number > self.far

    @invariant
    def close(self):
        return not self.done
