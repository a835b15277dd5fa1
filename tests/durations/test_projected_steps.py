"""The proof of obsolete messages finds the same conditions whether or not it projects a step on the local cells."""

from pathlib import Path

import pytest

from conclave.engines.confluence import variables
from conclave.engines.confluence.ignored_messages import find_ignored
from conclave.engines.search.exploration import compile_for_search
from conclave.language.timeouts.timing import timing_of
from conclave.language.timeouts.waits import control_copy
from conclave.loading.find_model import find_model
from conclave.semantics.requests.request import Request

DRAFTS = Path(__file__).parents[2] / "benchmarks/drafts"


@pytest.mark.parametrize("draft", ["itai_retry.py", "hs_ring.py"])
def test_projection_changes_no_condition(draft, monkeypatch):
    request = Request(control_copy(find_model(str(DRAFTS / draft))(n=3, crashes=1)))
    system = compile_for_search(request, request.selection.states)
    moves = []

    def projected(*arguments, usual=variables.Variables.projected):
        moves.append(usual(*arguments))
        return moves[-1]

    def conditions():
        moves.clear()
        proof = find_ignored(system, timing_of(system.model), request.memory, False)
        return [link.obsolete for link in filter(None, proof)]

    monkeypatch.setattr(variables, "_MAX_SUBSTITUTED", 4)
    monkeypatch.setattr(variables.Variables, "projected", projected)
    with_projection = conditions()
    assert moves and None not in moves
    assert any(with_projection)

    monkeypatch.setattr(variables, "_MAX_PROJECTED", 0)
    assert conditions() == with_projection
    assert moves == [None]
