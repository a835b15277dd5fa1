"""A proof whose test by the explorer was cut short says so, which keeps it out of the cache."""

from dataclasses import replace

from conclave import Election, Range, Var, check, rule, within
from conclave.checking.further.second_opinion import second_opinion
from conclave.questions.ahead import JobsAhead
from conclave.questions.search import Check
from conclave.semantics.requests.request import Request
from conclave.verdicts.decision import decide


class Renews(Election):
    term = Var(Range(3))

    @rule(fair=None)
    def renew(self):
        within(self.term < 2)
        self.term += 1

    def is_leader(self, i):
        return i == 0


def with_second_opinion(request, result, ask):
    shared = Check(request, "bdd", ask, JobsAhead())
    shared.result = result
    return decide(result, second_opinion(shared))


def test_a_search_that_lacks_memory_marks_the_result():
    def run_out_of_memory(*_):
        raise MemoryError

    explored = check(Renews, properties="recovery", engine="explorer", bounded=True)
    proved = replace(explored, verdicts=(replace(explored.verdict("recovery"), engine="bdd"),))
    request = Request(explored.model, "renews")
    assert not with_second_opinion(request, proved, lambda *_: explored).lacked_resources
    assert with_second_opinion(request, proved, run_out_of_memory).lacked_resources
