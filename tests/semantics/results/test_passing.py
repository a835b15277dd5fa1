"""The rule for a pass."""

import pytest

from conclave.semantics.results.passing import Status, passes


@pytest.mark.parametrize(
    "words, expected",
    [
        ("met", True),
        ("met stronger skipped", True),
        ("stronger", True),
        ("", False),
        ("skipped", False),
        ("met unchecked", False),
        ("met differs stronger", False),
    ],
)
def test_a_pass_has_checked_something_and_left_nothing_open(words: str, expected: bool) -> None:
    assert passes(map(Status, words.split())) is expected
