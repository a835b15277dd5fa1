"""Wherever time, memory or Ctrl-C ends a search that a ✓ needs, a violated property does not hold."""

from itertools import count

import pytest

from conclave import Election, Map, Param, Range, check, rule, timeout
from conclave.base.deadline import Cause, Interrupted, OutOfTime
from conclave.checking.dispatch import dispatch
from conclave.checking.plan import follow_plan
from conclave.checking.run_engine import run_engine
from conclave.models.raft import Raft
from conclave.semantics.requests.request import Request
from conclave.semantics.traces.starved_timeouts import NO_STARVED_TIMEOUT

pytestmark = pytest.mark.soundness


@pytest.mark.costly
@pytest.mark.parametrize("problem", [OutOfTime, Interrupted, MemoryError])
def test_no_question_may_be_left_out(problem):
    request = Request(Raft(n=2, quorum=1), properties=["uniqueness"], threads=1)
    for allowed in count(1):
        answers = []

        def ask(question, engine, answers=answers, allowed=allowed):
            if len(answers) == allowed:
                raise problem("it has ended")
            answers.append(dispatch(question, engine))
            return answers[-1]

        result = follow_plan(request.with_parts(), "explorer", ask, run_engine)
        assert not result.holds
        if any(answer.violated for answer in answers):
            assert result.violated
            break
        assert result.interrupted == (problem is Interrupted)


class Polls(Election):
    """The polls never let the timeout expire, which would give two leaders."""

    n = Param(3)
    leads = Map(Election.Node, bool, initial=[True, False, False])
    phase = Map(Election.Node, Range(101))

    @rule(i=Election.Node)
    def poll(self, i):
        self.phase[i] = (self.phase[i] + 1) % 101

    @timeout(i=Election.Node)
    def take_over(self, i):
        self.leads[i] = True

    def is_leader(self, i):
        return self.leads[i]


@pytest.mark.middle
def test_a_starved_timeout_is_found_among_a_million_states():
    result = check(Polls, early_timeouts=0, properties="uniqueness", engine="induction")
    assert not result.holds and not result.interrupted


@pytest.mark.parametrize(
    ("problem", "cause"), [(OutOfTime, Cause.TIME), (Interrupted, Cause.INTERRUPT), (MemoryError, Cause.MEMORY)]
)
def test_the_search_for_starvation_may_not_be_left_out(problem, cause):
    def ask(question, engine):
        if NO_STARVED_TIMEOUT.name in question.properties:
            raise problem("it has ended")
        return dispatch(question.with_question(asks_about_starvation=False), engine)

    request = Request(Polls(n=3, early_timeouts=0), properties=["uniqueness"], threads=1)
    result = follow_plan(request, "induction", ask, run_engine)
    assert result.verdict("uniqueness").cause is cause
    assert result.interrupted == (problem is Interrupted)
