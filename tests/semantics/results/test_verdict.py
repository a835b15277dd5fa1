"""What a verdict keeps when it is taken back, and that one method alone takes it back."""

import ast
from dataclasses import fields
from pathlib import Path

import pytest

import conclave
from conclave.base.deadline import Cause
from conclave.semantics.results.safeguards import Safeguard
from conclave.semantics.results.scope_text import Extent, Method
from conclave.semantics.results.verdict import (
    Outcome,
    ProofDetails,
    RefutationDetails,
    SearchDetails,
    Stop,
    UndecidedDetails,
    Verdict,
)

pytestmark = [pytest.mark.soundness, pytest.mark.quick]

PACKAGE = Path(conclave.__file__).parent
STOP = Stop(Cause.TIME, "out of time", Safeguard.STARVATION)

OF_THE_STOP = {"outcome", "cause", "reason", "safeguards"}
OF_THE_QUESTION = {"property", "doc", "is_almost_sure"}
OF_THE_WORK = {"engine", "is_beside_explorer", "is_shortest", "scope", "extent", "depth", "seconds"}
OF_THE_WORK |= {"skips_near_ties", "widening", "needs_wider_limits", "keeps_order"}
OF_AN_UNKNOWN = {"exceeded", "failed_proof", "weaker", "tried"}
OF_THE_TRACE = {"trace", "position", "beyond", "is_hint"}
LOST = {"preamble", "vacuous", "is_met_initially", "certificate", "why", "false_parts", "overflow"}
LOST |= {"assumptions", "failover", "is_proved_beyond", "bounded_by", "narrower", "deciding_lines", "brief_why"}
LOST |= {"statements", "next_question", "weak_suffices_for"}
LOST |= {"may_be_vacuous", "counterexamples", "unused_rules"}


RECORDS = {
    "proof": ProofDetails,
    "refutation": RefutationDetails,
    "undecided": UndecidedDetails,
    "search": SearchDetails,
}
DEFAULTS = {
    one.name: one.default for cls in (Verdict, *RECORDS.values()) for one in fields(cls) if one.name not in RECORDS
}


def own_values(cls: type) -> dict[str, object]:
    return {field.name: object() for field in fields(cls)}


def full_verdict(outcome: Outcome) -> Verdict:
    """Return a verdict in which each field has a value of its own, in its records too."""
    values = own_values(Verdict) | {name: cls(**own_values(cls)) for name, cls in RECORDS.items()}
    return Verdict(**values | {"outcome": outcome, "scope": "all runs", "extent": Extent(Method.EXHAUSTIVE)})


def values_of(verdict: Verdict) -> dict[str, object]:
    return {name: getattr(verdict, name) for name in DEFAULTS}


def test_each_field_of_a_verdict_is_either_kept_or_lost() -> None:
    assert DEFAULTS.keys() == OF_THE_STOP | OF_THE_QUESTION | OF_THE_WORK | OF_AN_UNKNOWN | OF_THE_TRACE | LOST


@pytest.mark.parametrize("record", RECORDS)
def test_each_field_of_a_record_is_read_from_the_verdict(record: str) -> None:
    verdict = full_verdict(Outcome.HOLDS)
    assert vars(getattr(verdict, record)).items() <= values_of(verdict).items()


@pytest.mark.parametrize("outcome", Outcome)
@pytest.mark.parametrize(("keeps_trace", "lost"), [(True, LOST), (False, LOST | OF_THE_TRACE)])
def test_an_unknown_loses_the_answer_and_keeps_the_rest(outcome: Outcome, keeps_trace: bool, lost: set[str]) -> None:
    verdict = full_verdict(outcome)
    expected = values_of(verdict) | {name: DEFAULTS[name] for name in lost}
    expected |= {"outcome": Outcome.UNKNOWN, "cause": Cause.TIME, "reason": "out of time"}
    expected |= {"safeguards": {Safeguard.STARVATION}}
    unknown = verdict.as_unknown(STOP, keeps_trace=keeps_trace)
    assert values_of(unknown) == expected
    assert unknown.qualifier == ""


def made_unknown_by_hand(source: str) -> list[str]:
    """Return the objects that ``replace`` gives a cause or the outcome "unknown"."""
    calls = (node for node in ast.walk(ast.parse(source)) if isinstance(node, ast.Call))
    copies = (call for call in calls if ast.unparse(call.func) in ("replace", "dataclasses.replace"))
    signs = ("outcome=Outcome.UNKNOWN", "cause=", "**stop")
    return [
        ast.unparse(call.args[0])
        for call in copies
        if any(ast.unparse(keyword).startswith(signs) for keyword in call.keywords)
    ]


@pytest.mark.parametrize("changes", ["outcome=Outcome.UNKNOWN", "reason='', cause=Cause.TIME", "**stop._asdict()"])
def test_a_verdict_that_is_made_unknown_by_hand_is_seen(changes: str) -> None:
    assert made_unknown_by_hand(f"unknown = replace(verdict, {changes})") == ["verdict"]


def test_no_verdict_is_made_unknown_by_hand() -> None:
    sources = {str(path.relative_to(PACKAGE)): path.read_text() for path in PACKAGE.glob("**/*.py")}
    suspects = {file: text for file, text in sources.items() if "semantics.results.verdict" in text}
    found = {(file, name) for file, text in suspects.items() for name in made_unknown_by_hand(text)}
    other_results = {
        ("checking/settings/answer.py", "self._result"),
        ("checking/adapters/symbolic/temporal.py", "result"),
        ("engines/smt/symbolic_engines.py", "result"),
    }
    assert found == other_results
    assert [file for file, text in suspects.items() if '"outcome": Outcome.UNKNOWN' in text] == []
