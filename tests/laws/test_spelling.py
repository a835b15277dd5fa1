"""Verdicts and figures do not depend on how a model is written."""

import pytest

from tests.laws import spelling
from tests.laws.relations import assert_same_answer
from tests.laws.subjects import ALL, chosen, subject

pytestmark = pytest.mark.soundness

DEFAULTS = {
    "meaningless_names": "Watchdog-0 Bids-0 raft_timed,n=2,slow_links=0",
    "tempting_names": "Watchdog-0 Probes-11 lease,n=2,drift=1",
    "other_capitals": "Watchdog-0 Lock-9 bully_timed,n=2,crashes=1",
    "annotated": "Bounded-3 Tickets-0 lease,n=2,drift=1",
    "into_locals": "Tickets-0 Probes-27 bully_timed,n=2,crashes=1",
    "into_methods": "Bounded-20 Bids-0 raft_timed,n=2,slow_links=0",
    "literals_as_constants": "Bids-0 Ranks-0 lease,n=2,drift=1",
    "literals_as_parameters": "Bids-3 Probes-11 Lease-2",
    "parameters_as_constants": "Tickets-0 Probes-27 bully_timed,n=2,crashes=1",
    "unused_declarations": "Bids-0 Standby-19 bully_timed,n=2,crashes=1",
    "unused_network": "Asks-0 Standby-19 Lease-2",
    "other_order": "Jitter-0 Lock-9 raft_timed,n=2,slow_links=0",
}
"""Each rewriting, with its subjects in the default run."""

CASES = [(rewriting, name) for rewriting, default in DEFAULTS.items() for name in chosen(ALL, default)]


@pytest.mark.parametrize(("rewriting", "name"), CASES)
def test_spelling_changes_no_verdict_and_no_figure(rewriting: str, name: str) -> None:
    question = subject(name)
    assert_same_answer(question, getattr(spelling, rewriting)(question))
