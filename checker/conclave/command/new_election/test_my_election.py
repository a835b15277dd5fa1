"""What MyElection guarantees; my_election.toml has more."""

import pytest
from conclave import assert_holds

from my_election import MyElection


def test_all_agree_on_the_highest() -> None:
    assert_holds(MyElection, n=3)


def test_a_crash_is_tolerated() -> None:
    assert_holds(MyElection, "uniqueness", "termination", "recovery", n=3, crashes=1)


def test_a_slow_link_leads_to_two_leaders() -> None:
    with pytest.raises(AssertionError, match="uniqueness: violated"):
        assert_holds(MyElection, "uniqueness", n=3, slow_links=1)
