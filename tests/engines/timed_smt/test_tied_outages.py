"""The depth of ``bmc`` says nothing about the outages with a tie."""

import pytest

from conclave import Election, Map, Network, Range, check, receive, timeout, when

IDLE, CANDIDATE, LEADER, FOLLOWER = range(4)


class OneBallot(Election):
    """A split vote is final, and a run never ends."""

    role = Map(Election.Node, Range(0, 4))
    net = Network(Election.Node, carries=bool)

    @timeout(i=Election.Node, after=(150, 301), random=True)
    def campaign(self, i):
        when(self.role[i] == IDLE)
        self.role[i] = CANDIDATE
        self.net.send(i, 1 - i, False)

    @receive(net)
    def hear(self, i, sender, is_vote):
        if is_vote:
            self.role[i] = LEADER
        elif self.role[i] == IDLE:
            self.role[i] = FOLLOWER
            self.net.send(i, sender, True)

    @timeout(after=1000)
    def hum(self):
        pass

    def is_leader(self, i):
        return self.role[i] == LEADER


@pytest.mark.middle
def test_the_depth_names_the_outages_that_it_leaves_out() -> None:
    model = OneBallot(n=2, latency=30, slow_links=0, leader_within=400)
    assert "leader within" in check(model, properties=["leader within"]).violated
    bounded = check(model, properties=["leader within"], engine="bmc", options={"depth": 8})
    assert bounded.verdict("leader within").reason.endswith("8 steps; periods with a tie are not searched")
