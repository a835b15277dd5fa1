"""A proof names what the model leaves out of the real system, where that system has two leaders."""

import pytest

from conclave import check


@pytest.mark.parametrize(
    ("name", "fault", "words"),
    [
        ("latch", {"party_cuts": 1}, "Session.Done"),
        ("latch", {"party_cuts": 1}, "etcd's Campaign"),
        ("latch", {"party_cuts": 1}, "revokes its session"),
        ("client-go", {}, "within the second of its last write"),
        ("client-go", {}, "the holder's lease"),
        ("kubernetes", {}, "the holder's lease"),
        ("lock", {"party_cuts": 1}, "health check"),
        ("lock", {"party_cuts": 1}, "later response"),
        ("redlock", {"store_crashes": 1}, "appendfsync always"),
        ("sentinel", {"partitions": 1}, "every sentinel reaches every server"),
        ("promotion", {"partitions": 1}, "fencing never fails"),
        ("patroni-timed", {"party_cuts": 1, "overrun": 0}, "two primaries, even with the defaults"),
        ("patroni-timed", {"kills": 1, "watchdog": "required", "safety_margin": 7, "overrun": 0}, "at most overrun=0"),
        ("read-lease", {"partitions": 1, "slow_links": 0}, "tolerate no drift"),
        ("patroni-timed", {"kills": 1, "watchdog": "required", "safety_margin": 7, "overrun": 0}, "back at once"),
        ("lease", {}, "never loses the row"),
        ("patroni-timed", {"crashes": 1, "takeover_delay": 7}, "at most takeover_delay=7"),
        ("patroni-timed", {"crashes": 1}, "primary_start_timeout"),
        ("patroni-timed", {"crashes": 1}, "primary_race_backoff"),
        ("read-lease", {"crashes": 1, "slow_links": 0}, "hibernate"),
    ],
)
def test_a_proof_names_the_omission(name: str, fault: dict[str, int], words: str) -> None:
    verdict = check(name, properties="uniqueness", n=2, **fault).verdict("uniqueness")
    assert any(words in assumption.text for assumption in verdict.assumptions)
