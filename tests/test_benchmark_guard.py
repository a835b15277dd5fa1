"""The guard of the benchmarks notices a slow look beyond the horizon."""

from runpy import run_path

from benchmarks import brief
from benchmarks.cases import BENCHMARKS, RECORDED_LEADS
from benchmarks.peers import Measurement
from conclave.semantics.traces.widened_model import has_within

(KRAFT,) = (case for case in BENCHMARKS if case.name.startswith("KRaft"))


def test_a_guarded_model_has_a_bound():
    assert KRAFT.name in RECORDED_LEADS
    assert has_within(run_path(KRAFT.conclave[0])["KRaft"]())


def test_a_default_that_takes_twice_as_long_by_the_clock_fails():
    def losses(seconds):
        spin = Measurement(1, RECORDED_LEADS[KRAFT.name], 1.0, 0)
        return brief.losses([KRAFT], [{brief.SPIN.name: spin, brief.DEFAULT: Measurement(1, seconds, 1.0, 0)}])

    assert losses(1.2) == []
    assert len(losses(2.0)) == 1
