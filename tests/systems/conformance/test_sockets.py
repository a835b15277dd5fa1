"""Conformance of nodes that run the Bully algorithm over TCP, with asyncio. docs/conformance.md links to this example.

The ports that a node knows are mailboxes of the test. The test delivers what arrives there over TCP, too, at the moment
that the model chooses. It never sleeps: the model decides when a timeout expires.
"""

import asyncio
import json

import pytest

from conclave import conformance

TIMEOUTS = {"notice": "hold_election", "no_answer": "lead", "no_coordinator": "hold_election"}


async def tell(port, sender, kind):
    """Send a message, and wait until the other node has dealt with it, or is down."""
    try:
        reader, writer = await asyncio.open_connection("127.0.0.1", port)
        writer.write(json.dumps([sender, kind]).encode() + b"\n")
        await reader.read()
        writer.close()
    except ConnectionError:
        pass


class Node:
    """The highest live node bullies all others into following it. ``ports``: where each node is reached."""

    def __init__(self, i, ports):
        self.i, self.ports = i, ports
        self.phase, self.leader = "IDLE", None

    async def go_up(self, port=0):
        self.server = await asyncio.start_server(self.receive, "127.0.0.1", port)

    async def receive(self, reader, writer):
        await self.on_message(*json.loads(await reader.readline()))
        writer.close()

    async def hold_election(self):
        if self.i == len(self.ports) - 1:
            await self.lead()
            return
        self.phase, self.leader = "ASKING", None
        for port in self.ports[self.i + 1 :]:
            await tell(port, self.i, "ELECTION")

    async def lead(self):
        self.phase, self.leader = "IDLE", self.i
        for port in self.ports[: self.i]:
            await tell(port, self.i, "COORDINATOR")

    async def on_message(self, sender, kind):
        if kind == "ELECTION":
            await tell(self.ports[sender], self.i, "ANSWER")
            if self.phase == "IDLE":
                await self.hold_election()
        elif kind == "ANSWER":
            if self.phase == "ASKING":
                self.phase = "WAITING"
        else:
            self.phase, self.leader = "IDLE", sender


def port_of(server):
    return server.sockets[0].getsockname()[1]


class System:
    kind = Node

    def __init__(self, model, send):
        self.model, self.send, self.nodes = model, send, {}

    async def start(self):
        self.mailboxes = [await asyncio.start_server(self.mailbox(i), "127.0.0.1") for i in self.model.Node]
        for i in self.model.Node:
            await self.boot(i)

    def mailbox(self, i):
        async def take(reader, writer):
            sender, kind = json.loads(await reader.readline())
            self.send(sender, i, kind)
            writer.close()

        return take

    async def boot(self, i):
        self.nodes[i] = self.kind(i, [port_of(mailbox) for mailbox in self.mailboxes])
        await self.nodes[i].go_up()

    async def step(self, rule, i):
        await getattr(self.nodes[i], TIMEOUTS[rule])()

    async def deliver(self, i, sender, message):
        await tell(port_of(self.nodes[i].server), sender, message)

    async def crash(self, i):
        self.nodes.pop(i).server.close()

    async def restart(self, i):
        await self.boot(i)
        await self.nodes[i].hold_election()

    def view(self, i):
        return {"phase": self.nodes[i].phase, "leader": self.nodes[i].leader}

    async def close(self):
        for server in [*self.mailboxes, *(node.server for node in self.nodes.values())]:
            server.close()


@pytest.mark.full
def test_bully() -> None:
    conformance("bully", System, n=2, crashes=1, restarts=1, runs=10)


class Quiet(Node):
    """A mistake: a node that knows a leader does not take part in an election."""

    async def on_message(self, sender, kind):
        if kind != "ELECTION" or self.leader is None:
            await super().on_message(sender, kind)


class QuietSystem(System):
    kind = Quiet


def test_a_missing_answer_is_found() -> None:
    with pytest.raises(AssertionError, match="the model sends ANSWER from 1 to 0; the system does not"):
        conformance("bully", QuietSystem, n=2, crashes=1, restarts=1)
