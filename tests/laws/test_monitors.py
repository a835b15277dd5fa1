"""An external process that only watches an election changes no verdict and no time without a leader."""

from dataclasses import replace

import pytest

from conclave.language.election import leads_over_links
from conclave.language.quorums import needs_of_leader
from conclave.loading.find_model import find_model
from tests.editing import edited
from tests.laws.question import VIOLATED, Figure, Question, answer
from tests.laws.relations import assert_same_answer, require

pytestmark = pytest.mark.soundness

ELECTION = """
import logging

from conclave import Election, Map, Network, Party, Var, receive, restart_timer, timeout, when

N = Election.Node
logger = logging.getLogger("election")


def is_heard(m, i, j):
    return m.reaches(i, j)


class Plain(Election):
    leader = Map(N, N)

    @timeout(i=N, after=2)
    def beat(self, i):
        when(self.is_leader(i))
        for j in self.Node:
            if j > i and IS_HEARD:
                self.follow(j, i)

    def follow(self, j, i):
        self.leader[j] = i
        restart_timer(self.take_over, j)

    @timeout(i=N, after=lambda m, i: 4 + 4 * i)
    def take_over(self, i):
        when(not self.is_leader(i))
        self.leader[i] = i

    def is_leader(self, i):
        return self.leader[i] == i

    def leader_of(self, i):
        return self.leader[i]

    def term_of(self, i):
        return self.leader[i]

    def can_elect(self):
        return self.majority_is_up()
"""

WAYS_TO_HEAR = {
    "no link": "self.is_alive(j)",
    "reaches": "self.reaches(i, j)",
    "suspects": "not self.suspects(j, i)",
    "can_hear": "self.can_hear(j, i)",
    "a variable": "not self.cut_for_good[i][j]",
    "a helper": "is_heard(self, i, j)",
    "an alias": "(reaches := self.reaches)(i, j)",
    "gets_through": "self.gets_through(i, j)",
    "majority_is_up": "self.majority_is_up()",
}

MONITORS = {
    "asked in a step of the election": """
    has_reported = Var(bool)

    def beat(self, i):
        super().beat(i)
        self.has_reported = self.reaches(i, self.monitor)
""",
    "only declared": "",
    "with a step of its own": """
    saw_leader = Var(bool)

    @timeout(monitor=monitor, after=4)
    def look(self, monitor):
        self.saw_leader = any(self.is_leader(i) for i in self.Node)
""",
    "that logs": """
    @timeout(monitor=monitor, after=4)
    def look(self, monitor):
        print(end="")
        logging.debug("looking")
        logger.debug("node 0 follows %s", self.leader[0])
""",
    "with local collections": """
    saw_leader = Var(bool)

    @timeout(monitor=monitor, after=4)
    def look(self, monitor):
        leaders = []
        followed = {}
        missing = len(self.Node)
        for i in self.Node:
            followed[i] = self.leader[i]
            if self.is_leader(i):
                leaders.append(i)
                missing -= 1
        self.saw_leader = len(leaders) > missing + followed[0]
""",
    "with a network": """
    reports = Network(N, monitor, carries=None)
    last_report = Var(N)

    def take_over(self, i):
        super().take_over(i)
        self.reports.send(i, self.monitor, None)

    @receive(reports, at=monitor)
    def note(self, monitor, sender, report):
        self.last_report = sender
""",
    "in loops that reuse a name": """
    Probe = Party("probe", count=2)
    has_reported = Var(bool)

    def take_over(self, i):
        for j in self.Probe:
            self.has_reported = self.reaches(i, j)
        self.has_reported = any(self.reaches(i, j) for j in self.Probe)
        for j in (i,):
            super().take_over(j)
""",
    "behind a helper and a return": """
    has_reported = Var(bool)

    def beat(self, i):
        super().beat(i)
        if not self.is_up(self.monitor):
            return
        self.report(i, self.monitor)

    def report(self, i, target):
        self.has_reported = self.reaches(i, target)
""",
}

STORES = {
    "a guard": """
    def take_over(self, i):
        when(self.reaches(i, self.monitor))
        super().take_over(i)
""",
    "a guard in a helper": """
    def take_over(self, i):
        self.call(i, self.monitor)
        super().take_over(i)

    def call(self, i, store):
        when(self.reaches(i, store))
""",
    "an early return": """
    def take_over(self, i):
        store = self.monitor
        if not self.reaches(i, store):
            return
        super().take_over(i)
""",
    "a variable that another step sets": """
    is_allowed = Var(bool)

    def beat(self, i):
        super().beat(i)
        is_connected = self.reaches(i, self.monitor)
        self.is_allowed = is_connected

    def take_over(self, i):
        when(self.is_allowed)
        super().take_over(i)
""",
    "a write through a local name": """
    @timeout(store=monitor, after=4)
    def appoint(self, store):
        leaders = self.leader
        leaders[0] = 0
""",
    "a local list": """
    def take_over(self, i):
        answers = []
        answers.append(self.reaches(i, self.monitor))
        self.leader[i] = i if all(answers) else 0
""",
    "a write through a local list": """
    @timeout(store=monitor, after=4)
    def appoint(self, store):
        tables = [self.leader]
        tables[0][0] = 0
""",
    "a restarted timer": """
    @timeout(store=monitor, after=4)
    def calm(self, store):
        restart_timer(self.take_over, 1)
""",
    "a message": """
    orders = Network(N, monitor, carries=None)

    @receive(orders)
    def obey(self, i, sender, order):
        self.leader[0] = 0
""",
    "a crash of the store": """
    def forget_party(self, party):
        self.leader[0] = 1
""",
}


def election(way: str) -> Question:
    return Question(edited(ELECTION, "IS_HEARD", WAYS_TO_HEAR[way])).given(n=3, cut_links="0-all", slow_links=0)


def with_party(question: Question, members: str) -> Question:
    return replace(question, source=f'{question.source}\n\nclass M(Plain):\n    monitor = Party("monitor")\n{members}')


def needs(question: Question) -> tuple[bool, bool, bool]:
    """Return whether a leader needs links to its quorum, to the larger side of a partition, and for recovery."""
    with question.as_file() as path:
        model = find_model(f"{path}:{question.class_name}")(**dict(question.parameters))
        return needs_of_leader(model).links, needs_of_leader(model).followers, leads_over_links(model)


@pytest.mark.parametrize("monitor", MONITORS)
def test_a_monitor_changes_no_answer(monitor: str) -> None:
    """Node 1 takes over 8 after the last heartbeat, which may come just before the cut."""
    plain = election("reaches").given(leader_within=7).about("leader within", "recovery")
    monitored = with_party(plain, MONITORS[monitor])
    require(answer(monitored).verdicts["leader within"] == VIOLATED, "the isolated leader counts", monitored)
    assert_same_answer(plain, monitored)


@pytest.mark.parametrize("monitor", MONITORS)
def test_a_monitor_does_not_shorten_the_time_without_a_leader(monitor: str) -> None:
    monitored = with_party(election("suspects").about("recovery"), MONITORS[monitor])
    require(answer(monitored).figure == Figure(8), "the time is not 8", monitored)


@pytest.mark.parametrize("way", WAYS_TO_HEAR)
def test_a_monitor_changes_no_need_of_a_leader(way: str) -> None:
    for plain in election(way), election(way).edited("def can_elect", "def has_majority"):
        expected = needs(plain)
        for monitor, members in MONITORS.items():
            assert needs(with_party(plain, members)) == expected, monitor


@pytest.mark.parametrize("way", WAYS_TO_HEAR)
def test_a_store_replaces_the_links_to_the_quorum_only_if_the_nodes_do_not_use_them(way: str) -> None:
    for store, members in STORES.items():
        assert needs(with_party(election(way), members)) == (way != "no link", False, False), store
