"""The loop of ``kubernetes.leaderelection`` 37.0.3, unmodified, with a fake clock, lock and API server.

conclave run examples/kubernetes_adapter.py
conclave run examples/kubernetes_adapter.py losses=1
conclave run examples/kubernetes_adapter.py renew_deadline=3 retry_period=2
"""

from types import SimpleNamespace

from kubernetes.leaderelection import electionconfig, leaderelection
from kubernetes.leaderelection.leaderelectionrecord import LeaderElectionRecord

from conclave import Actor, Param, Party
from conclave.actors.blocking import block_on, call_blocking
from conclave.actors.runtime import running


def sleep(seconds):
    block_on(running().sleep(seconds))


def thread(target, args, daemon):
    """Replace ``threading.Thread``. A new leader's callback returns at once, so it needs no thread."""
    return SimpleNamespace(start=lambda: target(*args))


leaderelection.time = SimpleNamespace(time=lambda: running().now(), sleep=sleep)
leaderelection.threading = SimpleNamespace(Event=lambda: None, Thread=thread)


class Server(Actor):
    """One record, which is compared and set. Any request may fail."""

    def on_request(self, sender, request):
        if self.choose(["answer", "fail"]) == "fail":
            return (503,)
        if request == "get":
            return (200, *self.disk["lease"]) if self.disk else (404,)
        version, record = request
        if version != self.disk.get("lease", [0])[0]:
            return (409,)
        self.disk["lease"] = version + 1, record
        return (200,)


class Lock:
    name = namespace = "lease"

    def __init__(self, actor):
        self.actor, self.identity, self.version = actor, str(actor.me), 0

    def get(self, name, namespace):
        code, *payload = block_on(self.actor.request(self.actor.server, "get"))
        if code != 200:
            return False, SimpleNamespace(body=f'{{"code": {code}}}', reason=code)
        self.version = payload[0]
        return True, LeaderElectionRecord(*payload[1])

    def update(self, name, namespace, election_record):
        request = self.version, tuple(vars(election_record).values())
        return block_on(self.actor.request(self.actor.server, request)) == (200,)

    create = update


class Candidate(Actor):
    """Runs LeaderElection, with a second for each tick."""

    n = Param(2, "candidates", least=1)
    lease_duration, renew_deadline, retry_period = Param(4), Param(2), Param(1)
    last_tick = Param(6, "the last second that the checker looks at")
    server = Party("server", actor=Server)

    claims = ("uniqueness",)

    async def run(self):
        times = self.lease_duration, self.renew_deadline, self.retry_period
        config = electionconfig.Config(Lock(self), *times, self.lead, self.step_down)
        await call_blocking(leaderelection.LeaderElection(config).run)

    def lead(self):
        self.leader = self.me

    def step_down(self):
        self.leader = None
