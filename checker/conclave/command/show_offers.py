"""Adds to the suites the configurations that ``conclave check --record`` has found to fail, and lists them.

It also names the configurations whose searches have not ended.
"""

import sys

from conclave.regression.comparing.neighbors import describe_searches
from conclave.regression.comparing.offers import Offers, add_offer

_TITLE = "violations with other numbers of nodes or faults, which may be older than your change; added to the suite:"
_REMEDY = 'Fix the model, or fill in each "" of because, and record again.'


def present_offers(offers: Offers, is_json: bool) -> None:
    lines = []
    for suite, findings in offers.undecided.items():
        limit = "ran out of time" if any(one.is_late for one in findings) else "is incomplete"
        lines += ["", f"{suite}: the search with other numbers of nodes or faults {limit}:"]
        lines += [f"  {line}" for line in describe_searches(findings)]
    if added := [f"  {add_offer(offer)}: {offer.name}: {', '.join(offer.violated)}" for offer in offers.found]:
        lines += ["", _TITLE, *added, _REMEDY]
    if lines:
        print("\n".join(lines), file=sys.stderr if is_json else sys.stdout)
