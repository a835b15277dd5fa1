"""Adds to the suites the configurations that ``conclave check --record`` has found to fail, and lists them."""

import sys
from collections.abc import Sequence

from conclave.regression.comparing.offers import Offer, add_offer

_TITLE = "violations with other numbers of nodes or faults, which may be older than your change; added to the suite:"
_REMEDY = 'Fix the model, or fill in each "" of because, and record again.'


def present_offers(offers: Sequence[Offer], is_json: bool) -> None:
    lines = [f"  {add_offer(offer)}: {offer.name}: {', '.join(offer.violated)}" for offer in offers]
    if lines:
        print("\n".join(["", _TITLE, *lines, _REMEDY]), file=sys.stderr if is_json else sys.stdout)
