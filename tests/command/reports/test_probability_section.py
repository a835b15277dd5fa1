"""What is likely, in pages and notebooks."""

from __future__ import annotations

from fractions import Fraction
from xml.etree import ElementTree

from conclave.command.reports import notebook  # noqa: F401 - draws what is shown
from conclave.command.reports.evidence import MAX_BARS, PALE_BARS_NOTE, distribution_svg, probability_section
from conclave.semantics.results.probabilistic_results import Average, Chances, Distribution, Value

HALF = Distribution("rounds", *2 * [tuple(1 - Fraction(1, 2**k) for k in range(8))])
CERTAIN = Value.exactly(1)


def test_a_number_a_row_and_a_bar_for_each_round() -> None:
    rounds = Average("rounds", Value.exactly(Fraction(8, 3)), None)
    found = Chances("a leader < all", CERTAIN, CERTAIN, (rounds,), HALF)
    tree = ElementTree.fromstring(probability_section(found))
    assert [row.findtext("th") for row in tree.iter("tr")] == ["a leader < all", "rounds"]
    assert "2.667 (8/3) expected at least" in str(found._repr_html_())
    titles = [title.text for title in tree.iter("title")]
    assert titles[:2] == ["at most 1 round: 50.00%", "at most 2 rounds: 75.00%"] and len(titles) == 7


def test_many_rounds_share_their_bars() -> None:
    many = tuple(Fraction(k, 1000) for k in range(1000))
    tree = ElementTree.fromstring(distribution_svg(Distribution("messages", many, many)))
    assert MAX_BARS / 2 < len(list(tree.iter("title"))) <= MAX_BARS


def test_best_and_worst_schedulers_are_distinguished() -> None:
    better = Distribution("rounds", HALF.worst, tuple(min(part * 2, Fraction(1)) for part in HALF.worst))
    assert PALE_BARS_NOTE in distribution_svg(better) and PALE_BARS_NOTE not in distribution_svg(HALF)
    assert "50.00% to 100.00%" in distribution_svg(better)
