"""An instant comes out of a message of any form, and gives the verdicts of a message that is only that instant."""

from dataclasses import dataclass, replace
from enum import Enum
from typing import Literal, NamedTuple

import pytest

from conclave import START, Election, Instant, Map, Network, Optional, Param, Record, Var, check, receive, timeout, when
from conclave.base.errors import ModelMistake
from conclave.semantics.results.verdict import Outcome

PERIOD = 1000
LATENCY = 50


@dataclass(frozen=True)
class Get:
    pass


@dataclass(frozen=True)
class Put:
    at: Instant


@dataclass(frozen=True)
class Ack:
    at: Instant


@dataclass(frozen=True)
class Offer:
    at: Instant | None = None


@dataclass(frozen=True)
class Count:
    at: int


@dataclass(frozen=True)
class Swap:
    old: Put | None
    new: Put


@dataclass
class Mutable:
    at: Instant


class Pair(NamedTuple):
    owner: Election.Node
    at: Instant


class Priority(Enum):
    LOW = 1
    HIGH = 2


@dataclass(frozen=True)
class Envelope:
    priority: Priority
    body: Get | Put | Ack


class Plain(Election):
    """Node 1 leads while the last timestamp of node 0 is older than the limit. That takes ``hops`` messages."""

    n = Param(2)
    latency = Param(LATENCY)
    slow_links = Param(0)
    limit = Param(PERIOD)
    hops = 1

    seen = Var(Instant, initial=START)
    net = Network(Election.Node, carries=Instant)

    @timeout(i=Election.Node, after=PERIOD)
    def beat(self, i):
        when(i == 0)
        self.net.send(0, 1, self.wrap(self.now(0)))

    @receive(net)
    def on_message(self, i, sender, message):
        self.handle(message)

    def wrap(self, at):
        return at

    def handle(self, message):
        self.seen = message

    def is_leader(self, i):
        return i == 0 or self.now(1) - self.last_seen() > self.limit

    def last_seen(self):
        return self.seen


class Matched(Plain):
    net = Network(Election.Node, carries=Get | Put)

    def wrap(self, at):
        return Put(at)

    def handle(self, message):
        match message:
            case Put(at):
                self.seen = at


class ByClass(Matched):
    def handle(self, message):
        if isinstance(message, Put) and self.seen < message.at <= self.now(1):
            self.seen = message.at


class Unasked(Matched):
    def handle(self, message):
        self.seen = message.at


class UnaskedInExpressions(Matched):
    def handle(self, message):
        if message.at + 300 > self.now(1) and self.now(1) - message.at < 300:
            self.seen = max(self.seen, Ack(message.at).at)


class UnaskedAndEchoed(Matched):
    hops = 2
    net = Network(Election.Node, carries=Get | Put | Ack)

    def handle(self, message):
        at = message.at
        if isinstance(message, Ack):
            self.seen = at - 300
        else:
            self.net.send(1, 0, Ack(at + 300))


class Alternatives(Matched):
    net = Network(Election.Node, carries=Get | Put | Ack | Offer)

    def handle(self, message):
        match message:
            case Put(at) | Ack(at) | Offer(at) if at is not None:
                self.seen = at


class BesideNumber(Matched):
    net = Network(Election.Node, carries=Count | Put)


class UnionOrNone(Matched):
    net = Network(Election.Node, carries=Get | Put | None)


class MutableClass(Unasked):
    net = Network(Election.Node, carries=Get | Mutable)

    def wrap(self, at):
        return Mutable(at)


class InstantOrNone(Plain):
    net = Network(Election.Node, carries=Optional(Instant))

    def handle(self, message):
        if message is not None:
            self.seen = message


class OptionalField(Plain):
    net = Network(Election.Node, carries=Offer)

    def wrap(self, at):
        return Offer(at)

    def handle(self, message):
        self.seen = message.at or self.seen


class OptionalInUnion(OptionalField):
    net = Network(Election.Node, carries=Get | Offer)

    def handle(self, message):
        match message:
            case Offer(None):
                self.seen = 0
            case Offer(int(at)):
                self.seen = at


class OptionalInRecord(OptionalField):
    Beat = Record(kind=Priority, at=Optional(Instant))
    net = Network(Election.Node, carries=Beat)

    def wrap(self, at):
        return self.Beat(kind=Priority.HIGH, at=at)


class Tuple(Plain):
    net = Network(Election.Node, carries=tuple[Literal["get", "put"], Instant | None])

    def wrap(self, at):
        return "put", at

    def handle(self, message):
        kind, at = message
        if kind == "put":
            self.seen = at


class ComparedTuple(Plain):
    net = Network(Election.Node, carries=Get | Pair)

    def wrap(self, at):
        return Pair(0, at)

    def handle(self, message):
        if isinstance(message, Pair):
            _, self.seen = max(message, Pair(0, self.seen))


class Table(Plain):
    net = Network(Election.Node, carries=Map(Election.Node, Optional(Instant)))

    def wrap(self, at):
        return [at, None]

    def handle(self, message):
        self.seen = max(message[j] for j in self.Node if message[j] is not None)


class Nested(Matched):
    net = Network(Election.Node, carries=Get | Envelope)

    def wrap(self, at):
        return Envelope(Priority.HIGH, Put(at))

    def handle(self, message):
        match message:
            case Envelope(body=Put(at)):
                self.seen = at


class Swapped(Plain):
    row = Var(Put | None)
    net = Network(Election.Node, carries=Get | Swap)

    def wrap(self, at):
        return Swap(self.row, Put(at))

    def handle(self, message):
        if isinstance(message, Swap) and message.old == self.row:
            self.row = message.new

    def last_seen(self):
        return self.row.at if self.row else START


class ThroughRow(Matched):
    row = Var(Put | None)

    def handle(self, message):
        if isinstance(message, Put):
            self.row = message
        self.seen = self.row.at


class Kept(Matched):
    last = Var(Get | Put)

    def handle(self, message):
        self.last = message

    def last_seen(self):
        return self.last.at if isinstance(self.last, Put) else START


class KeptAndRead(Kept):
    def handle(self, message):
        if message != self.last:
            self.last = message
        if isinstance(self.last, Put):
            self.seen = self.last.at

    def last_seen(self):
        return self.seen


class ThroughLocal(Matched):
    def handle(self, message):
        at = None
        if isinstance(message, Put) and message.at > self.seen:
            at = message.at
        if at is not None:
            self.seen = at


class ThroughShiftedLocal(OptionalField):
    until = Var(Optional(Instant))

    def handle(self, message):
        until = None if message.at is None else message.at + 300
        if until != self.until:
            self.until = until
        if self.until is not None and self.until > self.now(1):
            self.seen = self.until - 300


class ThroughVariable(OptionalField):
    offered = Map(Election.Node, Optional(Instant))

    def handle(self, message):
        self.offered[0] = message.at
        for j in self.Node:
            if self.offered[j] is not None:
                self.seen = self.offered[j]


class Echoed(Matched):
    hops = 2
    net = Network(Election.Node, carries=Get | Put | Ack)

    def handle(self, message):
        match message:
            case Put(at):
                self.net.send(1, 0, Ack(at + 300))
            case Ack(at):
                self.seen = at - 300


class Forwarded(Matched):
    hops = 2

    @receive(Matched.net)
    def on_message(self, i, sender, message):
        if i == 1:
            self.net.send(1, 0, message)
        else:
            self.handle(message)


class EchoedInEnvelope(Nested):
    hops = 2

    @receive(Nested.net)
    def on_message(self, i, sender, message):
        match message:
            case Envelope(body=Put(at)):
                self.net.send(i, sender, replace(message, body=Ack(at + 300)))
            case Envelope(body=Ack(at)):
                self.seen = at - 300


class MonotonicInEnvelope(Plain):
    """Each node times its own request, so the field of a link has the readings of both clocks."""

    hops = 2
    acked = Map(Election.Node, Instant, initial=START)
    net = Network(Election.Node, carries=Envelope)

    @timeout(i=Election.Node, after=PERIOD)
    def beat(self, i):
        self.net.send(i, 1 - i, Envelope(Priority.HIGH, Put(self.monotonic(i))))

    @receive(net)
    def on_message(self, i, sender, message):
        if isinstance(message.body, Put):
            self.net.send(i, sender, Envelope(message.priority, Ack(message.body.at)))
        elif isinstance(message.body, Ack):
            self.acked[i] = message.body.at

    def is_leader(self, i):
        return i == 0 or self.monotonic(1) - self.acked[1] > self.limit


def _with_subclasses(cls):
    return [cls, *(form for subclass in cls.__subclasses__() for form in _with_subclasses(subclass))]


@pytest.mark.parametrize("form", _with_subclasses(Plain))
def test_border_is_the_age_of_the_oldest_timestamp(form):
    oldest = PERIOD + form.hops * LATENCY
    for limit, expected in (oldest, Outcome.HOLDS), (oldest - 1, Outcome.VIOLATED):
        verdict = check(form(limit=limit), properties=["uniqueness"]).verdict("uniqueness")
        assert verdict.outcome is expected, verdict.reason


class SendsGet(Election):
    seen = Var(Instant)
    net = Network(Election.Node, carries=Get | Put | Offer)
    message = Get()

    @timeout(i=Election.Node, after=PERIOD)
    def beat(self, i):
        self.net.send(i, i, self.message)

    @receive(net)
    def on_message(self, i, sender, message):
        self.seen = message.at

    def is_leader(self, i):
        return self.now(i) < self.seen


class SendsNone(SendsGet):
    message = Offer(None)


@pytest.mark.parametrize("cls", [SendsGet, SendsNone])
def test_an_absent_instant_is_a_model_error(cls):
    assert check(cls(n=1), properties=["uniqueness"]).verdict("no model error").outcome is Outcome.MODEL_ERROR


def test_a_field_that_no_class_has_is_refused():
    class Misspelled(Matched):
        def handle(self, message):
            self.seen = message.when

    with pytest.raises(ModelMistake, match="has no field when"):
        check(Misspelled())
