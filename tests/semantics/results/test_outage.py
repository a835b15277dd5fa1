"""What a failover time of one model says about a model with more runs."""

from conclave.semantics.results.outage import Failover


def test_a_lower_bound_is_shown_only_if_it_says_something():
    assert str(Failover(300).as_lower_bound()) == "at least 300"
    assert Failover(0).as_lower_bound() is None
