"""Mistakes that a type checker finds in a model; each line that has one says so: see ``test_typing``."""

from __future__ import annotations

from enum import Enum
from typing import Literal

from conclave import (
    Election,
    Fifo,
    Map,
    Model,
    Network,
    Optional,
    Param,
    Range,
    Set,
    Uniform,
    Var,
    receive,
    rule,
    timeout,
    when,
)


class Status(Enum):
    IDLE = 0
    BUSY = 1


class Mistyped(Model):
    n = Param(3)
    Node = Range(n)
    status = Map(Node, Status)
    leader = Map(Node, Optional(Node))
    seen = Map(Node, Set(Node))
    round = Var(Range(4))
    net = Network(Node, carries=Node)

    @rule(i=Node)
    def step(self, i: int) -> None:
        when(self.status[i] == "IDLE")  # mistake
        self.status[i] = 1  # mistake
        self.statsu[i] = Status.BUSY  # mistake
        self.round = None  # mistake
        self.leader[i] = "me"  # mistake
        self.seen[i].add("me")  # mistake
        self.seen[i].append(1)  # mistake
        self.status["one"] = Status.IDLE  # mistake
        self.net.send(i, i, "hello")  # mistake
        self.round = self.leader[i] + 1  # mistake
        self.leader[i] = None
        self.seen[i] = {i}

    @receive(net)
    def on_message(self, i: int, sender: int, message: int) -> None:
        self.round = message


Phase = Literal["idle", "busy"]


class Misspelt(Election, fair="strongly"):  # mistake
    phase = Map(Election.Node, Literal["idle", "busy"])
    tries = Map(Phase, int)
    following = Map(Phase, Phase)
    current: Phase = Var(Phase)  # without an annotation, pyright widens it to str
    last = Var(Optional(Phase))
    seen = Set(Phase)
    log = Fifo(Phase)
    net = Network(Election.Node, carries=Literal["idle", "busy"], losses=1)

    @rule(i=Election.Node, fair="strongly")  # mistake
    def step(self, i: int) -> None:
        self.phase[i] = "bussy"  # mistake
        self.tries["bussy"] = 1  # mistake
        self.following["idle"] = "bussy"  # mistake
        self.current = "bussy"  # mistake
        self.last = "bussy"  # mistake, which pyright misses
        self.seen.add("bussy")  # mistake
        self.log.append("bussy")  # mistake
        self.net.send(i, 0, "bussy")  # mistake

    @timeout(i=Election.Node, fair="weak per nodes")  # mistake
    def wait(self, i: int) -> None: ...

    @receive(net, fair=True)  # mistake
    def on_phase(self, i: int, sender: int, message: Phase) -> None: ...

    @rule(i=Election.Node, drawn=Uniform(Phase), fair="strong per rule and node")
    def correct_step(self, i: int, drawn: Phase) -> None:
        self.net.send(i, 0, self.current)
        self.net.send(i, 0, self.phase[i])
        self.phase[i] = drawn
