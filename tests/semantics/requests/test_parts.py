"""The parts of a request: its keywords, its copies, and what a further question inherits."""

import inspect
from dataclasses import fields

import pytest

from conclave.base.annotations import own_annotations
from conclave.models.bully import Bully
from conclave.questions.follow_up import follow_up
from conclave.semantics.requests import parts
from conclave.semantics.requests.request import Request


def test_each_field_is_a_keyword_and_belongs_to_one_part() -> None:
    named = inspect.signature(Request).parameters.keys() - {"keywords"}
    declared = [field.name for part in fields(Request) for field in fields(part.type)]
    assert sorted(declared) == sorted([*named, *own_annotations(parts.RequestFields)])


def test_an_unknown_keyword_is_refused() -> None:
    with pytest.raises(TypeError, match="max_state"):
        Request(Bully(n=2), max_state=1)


def test_a_copy_selects_its_own_properties() -> None:
    request = Request(Bully(n=2))
    assert len(request.selection.names) > 1
    assert list(request.for_properties(["uniqueness"]).selection.names) == ["uniqueness"]


def test_a_further_question_inherits_only_resources_and_policy() -> None:
    request = Request(Bully(n=2), threads=1, is_bounded=True, wider=4, may_fork=True, on_verdict=print)
    further = follow_up(request, request.model, ["uniqueness"])
    assert (further.threads, further.policy.is_bounded) == (1, True)
    assert (further.question.wider, further.tactics.may_fork, further.listener) == (1, False, parts.SILENCE)
    assert further.tactics.history is not request.tactics.history


def test_a_copy_with_the_same_question_builds_no_formula_again() -> None:
    request = Request(Bully(n=2))
    selection = request.selection
    assert request.silent().with_resources(threads=1).selection is selection
    assert request.about(Bully(n=3)).selection is not selection
