"""Searches the folded links (``any_stall.py``) without waiting for a ◐ of the user's question, or of a shorter stall.

A folded proof only extends a ◐, whose check has asked the further questions. The cheapest such check has a stall of
one tick. It also finds the sizes for the folded search, and whether a number grows, which would rule that out.
"""

from collections.abc import Iterator
from contextlib import suppress

from conclave.base import budgets
from conclave.base.deadline import GaveUp
from conclave.base.errors import ModelFault, ModelMistake, UsageError
from conclave.checking.scopes.any_stall import any_stall
from conclave.checking.scopes.report import CheckScope, Report
from conclave.checking.scopes.sequence import EasierScope
from conclave.hints.easier_answers import describe_answers
from conclave.language.timeouts.parameters import LONGEST_STALL
from conclave.language.timeouts.timing import timing_of
from conclave.questions.search import FoldedSearch
from conclave.semantics.requests.request import Request
from conclave.semantics.results.weaker import delays_of
from conclave.verdicts.decision import decide
from conclave.workers.log import asking_all

ANY_STALL = "any stall"


def search_folded_links(request: Request, check: CheckScope) -> Iterator[Report]:
    """The agenda extends the ◐ of each attempt by the reported search, since a longer stall tells more of failovers."""
    scope = EasierScope({LONGEST_STALL: timing_of(request.model).resolution})
    folded = FoldedSearch()
    with suppress(UsageError, ModelMistake, ModelFault, GaveUp):  # the user's question reports an invalid model
        with asking_all(ANY_STALL):
            found = check(request.about(scope.model(request.model)), FoldedSearch())
        evidence = [*any_stall(request, found, folded, budgets.FOLDED_ZONES_OF_ATTEMPT)]
        if evidence and not request.deadline.is_over:
            proofs = [
                verdict for verdict in decide(found, evidence).verdicts if verdict.is_proof and not verdict.bounded_by
            ]
            yield Report(
                describe_answers("for any stall", proofs, delays_of(request.model).unit),
                found=found,
                folded=folded.result,
            )
