"""The counts and the work of a search at its milestones depend neither on its slices nor on its threads."""

from itertools import count
from math import inf

from conclave import Map, Model, Range, invariant, rule, when
from conclave.base.work import Allowance, spending
from conclave.checking.dispatch import dispatch
from conclave.engines.search import exploration
from conclave.engines.search.memory import memory_search
from conclave.semantics.requests.request import Request


class Dials(Model):
    Dial = Range(6)
    number = Map(Dial, Range(9))

    @rule(k=Dial)
    def turn(self, k):
        when(self.number[k] < 8)
        self.number[k] += 1

    @invariant
    def is_low(self):
        return sum(self.number[k] for k in self.Dial) < 24


def with_tiny_slices(monkeypatch):
    monkeypatch.setattr(exploration, "_SLICE", 1e-4)
    monkeypatch.setattr(memory_search, "_SLICE", 1e-9)


def test_the_replay_of_a_violation_adds_the_same_work(monkeypatch):
    def counts(threads, on_verdict):
        allowance = Allowance(inf)
        with spending(allowance):
            dispatch(Request(Dials(), threads=threads).with_listener(on_verdict=on_verdict), "explorer")
        return allowance.counts

    counts(1, None)  # the first search of a process fills caches
    at_the_end = counts(1, None)
    with_tiny_slices(monkeypatch)
    assert counts(2, lambda _: None) == at_the_end


def test_the_slice_in_which_a_full_log_is_dropped_changes_no_milestone(monkeypatch):
    def milestones(delay):
        counts = []
        searches = []
        slices = count()

        def drop_log(progress):
            if len(searches) == 11 and next(slices) == delay:
                assert progress.is_between_milestones and searches[0].log is not None
                searches[0].drop_log()

        def note(explored):
            searches.append(explored.search)
            counts.append((explored.search.states, explored.search.transitions))

        request = Request(Dials(), threads=1).with_listener(on_progress=drop_log)
        exploration.explore(request, for_graph=True, on_milestone=note)
        assert searches[0].log is None
        return counts

    with_tiny_slices(monkeypatch)
    assert milestones(0) == milestones(1)
