"""A sentence is worded from its parts, and never by its characters."""

import copy
import json
import pickle

import pytest

from conclave.base.text import Context, Phrase, Text, join_clauses, join_sentences, render

FINDING = Phrase("no violation", {Context.WITNESS: "no witness"})
REMEDY = Phrase("see this run", {Context.SUITE: "run it"})


@pytest.mark.parametrize("transfer", [copy.deepcopy, lambda text: pickle.loads(pickle.dumps(text))])
def test_a_nested_text_keeps_its_phrases_in_a_copy(transfer):
    text = transfer(Text("stopped: ", join_clauses(FINDING, "", REMEDY)))
    assert json.dumps(text) == '"stopped: no violation; see this run"'
    assert render(render(text, Context.WITNESS), Context.SUITE) == "stopped: no witness; run it"


def test_equal_words_are_no_phrase():
    assert render(join_clauses("no violation", FINDING), Context.WITNESS) == "no violation; no witness"


@pytest.mark.parametrize("first", ["It fails", "It fails."])
def test_one_full_stop_separates_sentences(first):
    assert join_sentences(first, "See why.") == "It fails. See why."
