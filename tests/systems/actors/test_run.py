"""``async def run``: loops, requests to a party, the clock, and blocking calls."""

import asyncio
import contextlib
from contextlib import nullcontext

import pytest

from conclave import Actor, Param, Party, check, invariant
from conclave.errors import ModelMistake
from conclave.systems.actors.blocking import block_on, call_blocking

pytestmark = pytest.mark.usefixtures("short_audit")


def sizes(kind, **asked):
    run = check(kind, properties=("no model error", "uniqueness"), **asked)
    return run.figures.states, run.figures.transitions, {name: len(one.trace) for name, one in run.violated.items()}


@contextlib.contextmanager
def nothing():
    yield


class Handlers(Actor):
    def on_start(self):
        self.k = 0
        self.set_timer("t")

    def on_timeout(self, timer):
        self.k += 1
        if self.k < 3:
            self.set_timer("t")
        else:
            self.leader = self.me


class ForLoop(Actor):
    async def run(self):
        for _ in "aaa":  # only the iterator knows how far it is
            await self.sleep()
        self.leader = self.me


class Nested(Actor):
    async def run(self):
        with nothing():
            [await self.pause() async for _ in self.three()]
        self.leader = self.me

    async def three(self):
        for _ in [None] * 3:
            yield

    async def pause(self):
        try:
            raise KeyError
        except KeyError:
            await self.sleep()


class Blocks(Actor):
    async def run(self):
        await call_blocking(self.loop)
        self.leader = self.me

    def loop(self):
        k = 0
        while k < 3:
            block_on(self.sleep())
            k += 1


@pytest.mark.parametrize("kind", [Handlers, ForLoop, Nested, Blocks])
def test_a_loop_has_the_states_of_a_counter(kind):
    assert sizes(kind, n=2) == (4 * 4, 2 * 3 * 4, {"uniqueness": 6})


@pytest.mark.quick
def test_a_call_may_block_inside_of_blocks_and_expressions():
    class Hidden(Blocks):
        def loop(self):
            for _ in "aaa":
                with nullcontext():
                    bool(block_on(self.sleep()))

    assert sizes(Hidden, n=2) == sizes(Blocks, n=2)


def test_asyncio_is_refused():
    class Sleeps(Actor):
        async def run(self):
            await asyncio.sleep(1)

    with pytest.raises(ModelMistake, match=r"(?s)calls asyncio.sleep.*self.sleep"):
        check(Sleeps)


@pytest.mark.middle
def test_messages_wait_until_run_receives_them_and_finally_does_not_run_in_a_crash(capsys):
    class Late(Actor):
        claims = ()

        async def run(self):
            self.got = []
            self.send(1 - self.me, "a")
            self.send(1 - self.me, "b")
            try:
                await self.sleep(1)
                while True:
                    self.got.append((await self.receive(timeout=1))[1])
            except TimeoutError:
                self.done = True
            finally:
                self.disk["clean"] = hasattr(self, "done")
                print("finally")

        @invariant
        def in_order(self):
            return self.got in ([], ["a", "b"])

        @invariant
        def clean(actors):
            return all(disk.get("clean", True) for disk in actors.disks)

    assert list(check(Late, n=2, crashes=1).violated) == []
    assert list(check(Late, n=2, losses=1).violated) == ["in order"]
    assert capsys.readouterr() == ("", "")


class Store(Actor):
    lease = Param(3, "ticks")

    def on_start(self):
        self.holder = None

    def on_request(self, sender, request):
        if self.holder in (None, sender):
            self.holder = sender
            self.set_timer("lease", self.lease)
        return self.holder

    def on_timeout(self, timer):
        self.holder = None


class Client(Actor):
    store_crashes = Param(0)
    store = Party("store", actor=Store, crashes=store_crashes, restarts=store_crashes)

    async def run(self):
        while True:
            try:
                self.leader = await self.request(self.store, "acquire", timeout=1)
            except TimeoutError:
                self.leader = None
            await self.sleep(1)

    @invariant
    def store_knows_the_leader(self, actors):
        return self.leader != self.me or actors.store is None or actors.store.holder == self.me


@pytest.mark.middle
@pytest.mark.parametrize(
    ("given", "holds"),
    [
        ({"losses": 1}, True),
        ({"pauses": 1}, False),
        pytest.param({"store_crashes": 1}, False, marks=pytest.mark.full),
        pytest.param({"lease": 2, "losses": 1}, False, marks=pytest.mark.full),
        pytest.param({"duplicates": 1, "crashes": 1, "restarts": 1}, True, marks=pytest.mark.full),
    ],
)
def test_a_lease(given, holds):
    run = check(Client, properties=("uniqueness", "store knows the leader"), n=2, threads=1, **given)
    assert len(run.violated) == (0 if holds else 2) and run.holds == holds


def test_a_late_reply_does_not_answer_the_next_request():
    class Echo(Actor):
        def on_request(self, sender, request):
            return request

    class Asks(Actor):
        claims, echo = (), Party("echo", actor=Echo)

        async def run(self):
            for k in range(3):
                with contextlib.suppress(TimeoutError):
                    assert await self.request(self.echo, k, timeout=1) == k

    assert check(Asks, n=1, delays=2, duplicates=1, order="any").holds


@pytest.mark.parametrize(("given", "holds"), [({}, True), ({"pauses": 1}, False)])
def test_the_clock_runs_on_in_a_pause(given, holds):
    class Timed(Actor):
        claims, slept = (), 2

        async def run(self):
            while True:
                before = self.now()
                await self.sleep(2)
                self.slept = self.now() - before

        @invariant
        def punctual(self):
            return self.slept == 2

    run = check(Timed, n=1, **given)
    assert run.holds == holds and "now <= 8" in run.verdicts[0].scope
