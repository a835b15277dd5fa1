"""No limit or assumption of any verdict is lost, each stands once, and what was lifted is absent."""

import pickle
import re
from dataclasses import replace
from unittest.mock import patch

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from conclave import (
    Counter,
    Election,
    Map,
    Optional,
    Record,
    Var,
    check,
    eventually,
    rule,
    step,
    temporal,
    timeout,
    when,
    within,
)
from conclave.base.text import Context, Phrase
from conclave.checking.further.assumed_timing import assumptions_on_links
from conclave.command.main import main
from conclave.command.show_scope import notes_text, scope_text
from conclave.command.show_verdicts import shown_verdicts, verdicts_text
from conclave.command.terminal import wrap_text
from conclave.language.data.counters import counter_types
from conclave.loading.dependencies import _normalized_code
from conclave.loading.find_model import find_model, shipped_models
from conclave.semantics.results.assumptions import Assumption, AssumptionKind
from conclave.semantics.results.cutoffs import Cutoff, CutoffKind
from conclave.semantics.results.limits import Limit, LimitKind
from conclave.semantics.results.outage import Failover
from conclave.semantics.results.scope_text import Extent, Method, Setting
from conclave.semantics.results.verdict import Outcome, Run, Verdict
from conclave.systems.programs import departures

pytestmark = pytest.mark.usefixtures("wrapping")

MAJOR = ["uniqueness", "termination", "recovery", "mine"]
MINOR = ["no model error", "validity", "agreement", "no dead end"]
ERRORS = {LimitKind.CAPACITY, LimitKind.OPEN_SIZE, LimitKind.MODEL_ERRORS}

# Each value has a token in angle brackets, by which the output is searched.
LIMITS = [Limit(kind, f"<{kind.name}>") for kind in LimitKind if kind is not LimitKind.TIMING]
ASSUMPTIONS = [
    Assumption(kind, **{form: f"<{kind.name}-{form}>"}, brief=f"<{kind.name}-{form[:4].upper()}>")
    for kind in AssumptionKind
    for form in ("text", "condition")
]


class Knocking(Election):
    """Node 0 leads. The others knock until the bound stops them."""

    leads = Var(bool)
    serial = Var(int)

    @rule
    def lead(self):
        when(not self.leads)
        self.leads = True

    @timeout(i=Election.Node, random=True)
    def knock(self, i):
        when(i > 0)
        within(self.serial < 3)
        self.serial += 1

    def is_leader(self, i):
        return i == 0 and self.leads

    @temporal
    def served(self):
        return eventually(step("lead"))


MODEL = Knocking()


@st.composite
def results(draw):
    verdicts = []
    for name in draw(st.lists(st.sampled_from(MAJOR + MINOR), min_size=1, unique=True)):
        limits = draw(st.lists(st.sampled_from(LIMITS), max_size=2, unique=True))
        setting = Setting(faults=draw(st.sampled_from([("<crash>",), ("<crash>", "<loss>")])))
        extent = Extent(Method.EXHAUSTIVE, limits=tuple(limits), setting=setting)
        verdict = Verdict(name, Outcome.HOLDS, "", "explorer", extent=extent)
        unknown = replace(verdict, outcome=Outcome.UNKNOWN, reason="out of time")
        variants = [verdict, replace(verdict, vacuous="idle"), verdict.revise_proof(is_proved_beyond=True), unknown]
        verdicts.append(draw(st.sampled_from(variants)))
    pool = draw(st.lists(st.sampled_from(ASSUMPTIONS), min_size=1, max_size=4))
    return Run(MODEL, "m", {}, tuple(verdicts)).with_assumptions(lambda _: draw(st.lists(st.sampled_from(pool))))


def tokens_of(verdict, result, verbose):
    lifted = set()
    for other in result.verdicts:
        if other.property == "no model error" and other.is_proof and verdict.is_proof:
            is_as_wide = all(limit in verdict.limits and limit.kind not in ERRORS for limit in other.limits)
            if is_as_wide and other.extent.setting == verdict.extent.setting:
                lifted |= ERRORS
    if verdict.is_proof:  # its cutoffs name these, on its own line
        lifted |= {*LimitKind} - {LimitKind.MODEL_ERRORS}
    limits = [limit.text for limit in verdict.limits if limit in LIMITS and limit.kind not in lifted]
    assumed = (
        one.brief if not verbose and (one.text or one.kind is not AssumptionKind.EARLY_TIMEOUTS) else one.phrase
        for one in verdict.assumptions
    )
    return {*limits, *verdict.extent.setting.faults, *assumed}


@settings(max_examples=150)
@given(results(), st.sampled_from([40, 80, 120]), st.booleans())
def test_each_limit_stands_once_and_names_its_verdicts(result, width, verbose):
    with patch("conclave.command.terminal.PIPED_WIDTH", width):
        shown = shown_verdicts(result, verbose=verbose)
        parts = [
            verdicts_text(result, verbose=verbose),
            scope_text(result, shown, verbose),
            notes_text(result, verbose),
        ]
        text = "\n".join(parts)
    assert max(map(len, text.splitlines())) <= width

    tokens = {verdict.property: tokens_of(verdict, result, verbose) for verdict in shown}
    if not verbose and any(verdict.is_proof for verdict in shown):  # an unknown has only its own lines then
        tokens = {verdict.property: tokens[verdict.property] for verdict in shown if verdict.is_proof}
    environment = {line for line in result.assumptions if "ENVIRONMENT" in line}  # it bears on counterexamples, too
    if not verbose:
        environment = {line.upper() for line in environment}
    assert sorted(re.findall("<.*?>", text)) == sorted(environment.union(*tokens.values()))
    if not verbose:
        return

    proofs = {verdict.property for verdict in shown if verdict.is_proof}
    for token in set().union(*(tokens[name] for name in proofs)):
        (line,) = (line for line in re.sub(r"\n {11}", " ", text).splitlines() if token in line)
        named = {name for name in proofs if name in line}
        meant = proofs - named if "(all but " in line else named or proofs
        assert meant == {name for name in proofs if token in tokens[name]}


@settings(max_examples=50)
@given(results(), st.sets(st.sampled_from(MINOR), max_size=1))
def test_only_minor_properties_that_hold_are_left_out(result, asked):
    text = verdicts_text(result, [name.replace(" ", "_") for name in asked])
    listed = re.findall(r"^  [✓○?] (\D+?)  ", text, re.M)
    unlisted = [verdict for verdict in result.verdicts if verdict.property not in listed]
    assert all(verdict.property in MINOR and verdict.property not in asked for verdict in unlisted)
    assert sum(map(int, re.findall(r"(\d) further", text))) == sum(not verdict.is_proof for verdict in unlisted)
    assert text
    for verdict in result.verdicts:
        assert f" {verdict.property}  " in verdicts_text(result, verbose=True)


def test_a_minor_property_is_shown_if_it_alone_has_a_limit():
    proof = Verdict("uniqueness", Outcome.HOLDS, "", "explorer")
    limit = (Cutoff(CutoffKind.STALL, "for stalls up to 9"),)
    minor = replace(proof, property="validity").revise_proof(bounded_by=limit)
    assert "◐ validity" in verdicts_text(Run(MODEL, "m", {}, (proof, minor)))
    assert "validity" not in verdicts_text(Run(MODEL, "m", {}, (proof.revise_proof(bounded_by=limit), minor)))


@pytest.mark.parametrize("pauses", [0, 1])
def test_proofs_with_and_without_a_limit_on_stalls_state_their_assumption_once(pauses):
    model = find_model("raft-timed")(n=2, pauses=pauses)
    proof = Verdict("termination", Outcome.HOLDS, "", "explorer")
    limited = replace(proof, property="recovery").revise_proof(assumptions=tuple(assumptions_on_links(model)))
    unlimited = proof.revise_proof(assumptions=tuple(assumptions_on_links(model, has_any_stall=True)))
    bounded = replace(limited, property="uniqueness").revise_proof(
        bounded_by=(Cutoff(CutoffKind.STALL, "for stalls up to 9"),)
    )
    for verdicts in [(unlimited, bounded), (unlimited, limited)]:
        text = " ".join(scope_text(Run(model, "m", {}, verdicts), verdicts).split())
        assert text.count("unless a link stalls") == 1 and "any time" not in text


@pytest.mark.parametrize("stalls", ["slow_links=0", "slow_links=1"])
def test_an_ordinary_timed_result_is_short_and_plain(stalls, capsys):
    main(["run", "raft-timed", "n=2", stalls])
    _, *lines = filter(None, capsys.readouterr().out.splitlines())
    beginnings = [line for line in lines if not line.startswith(" " * 11)]
    assert [line.split()[1] for line in beginnings[:3]] == MAJOR[:3]
    assert len(beginnings) <= 3 + 4
    text = " ".join(" ".join(lines).split())
    without_faults = stalls == "slow_links=0"
    assert re.search(
        r"a leader within \d+ ms," if without_faults else r"again within \d+ ms after the last fault", text
    )
    assert not re.search(r"\b(vacuous|resolution|symbolic|ties?|outages?|further checks)\b", text)
    assert not re.search(r"zone|hull|horizon|tick|interleaving|prompt=|party", text)


def test_a_proof_with_drift_names_its_resolution(capsys):
    main(["run", "bully-timed", "n=2", "drift=100", "resolution=100", "--property", "termination"])
    out = " ".join(capsys.readouterr().out.split())
    assert "time passes in steps of 100 ms" in out and "on time" not in out


def test_covered_is_one_line_that_names_what_only_some_verdicts_cover():
    both = ("at most 1 crash", "at most 2 pauses")
    extents = (Extent(Method.EXHAUSTIVE, setting=Setting(faults=faults)) for faults in (both, (*both, "any losses")))
    proofs = tuple(
        Verdict(name, Outcome.HOLDS, "", "explorer", extent=extent)
        for name, extent in zip(MAJOR[:2], extents, strict=True)
    )
    expected = "covered  every order of events, with at most 1 crash and 2 pauses; any losses (termination)"
    assert scope_text(Run(MODEL, "m", {}, proofs), proofs) == expected


def test_an_assumption_needs_a_brief_form():
    with pytest.raises(TypeError, match="brief"):
        Assumption(AssumptionKind.LATENCY, text="messages are fast")
    with pytest.raises(AssertionError, match="no brief form"):
        Assumption(AssumptionKind.LATENCY, text="messages are fast", brief="")


def test_all_that_a_shipped_model_states_has_a_few_words():
    for model in shipped_models().values():
        for brief, explanation in (key for base in model.__mro__ for key in vars(base).get("__assumes__", {})):
            assert len(brief.split()) <= 12
            assert re.findall(r"{\w+}", brief) == re.findall(r"{\w+}", explanation)


def test_a_model_states_an_assumption_in_one_text_or_two():
    class Stating(Knocking):
        __assumes__ = {"the door is thin": "", ("nobody is deaf", "each node hears each knock"): ""}

    result = check(Stating, properties=["termination"])
    brief, explained = (" ".join(scope_text(result, result.verdicts, verbose).split()) for verbose in (False, True))
    assert "the door is thin; nobody is deaf" in brief and "hears" not in brief
    assert "the door is thin each node hears each knock" in explained


def test_each_line_of_a_program_has_a_brief_form_with_its_values():
    line = departures.HASH_SEEDS.format(count=3).line
    copy = pickle.loads(pickle.dumps(line))
    assert (copy, copy.brief) == (line, "3 seeds of hash() suffice")
    for one in vars(departures).values():
        if isinstance(one, departures.NamedDeparture):
            assert len(one.brief.split()) <= 10


def test_brief_forms_do_not_outdate_a_checkpoint(tmp_path):
    (tmp_path / "one.py").write_text('__assumes__ = {"all is well": ""}')
    (tmp_path / "two.py").write_text('__assumes__ = {("fine", "all is well"): ""}')
    assert _normalized_code(tmp_path / "one.py") == _normalized_code(tmp_path / "two.py")


def test_a_lower_bound_is_not_called_the_worst_case():
    explanation = Phrase("worst case after the start", {Context.LOWER_BOUND: "no leader from the start on"})
    failover = Failover(5, explanation=explanation, trace=object())
    for is_exact in (True, False):
        proof = Verdict("recovery", Outcome.HOLDS, "", "explorer").revise_proof(
            failover=replace(failover, is_exact=is_exact)
        )
        assert ("worst case" in verdicts_text(Run(MODEL, "m", {}, (proof,)), verbose=True)) == is_exact


def test_a_check_shows_neither_lifted_limits_nor_its_own_premises():
    result = check(Knocking, properties=["termination", "served"])
    assert result.holds and not any(verdict.vacuous for verdict in result.verdicts)
    text = f"{scope_text(result, result.verdicts)}\n{notes_text(result)}"
    assert "serial < 3" not in text + verdicts_text(result)
    assert re.search("✓ no model error +holds", verdicts_text(result, verbose=True))
    assert "any number of early timeouts" in text and "at most 1 early" not in text


Epoch = Counter()


@pytest.mark.parametrize("declare", [Var, lambda of: Map(Election.Node, Optional(of)), lambda of: Var(Record(x=of))])
@pytest.mark.parametrize("name", ["Epoch", "ballot"])
def test_a_counter_has_a_name_of_the_user(declare, name):
    class Counting(Knocking):
        ballot = declare(Epoch if name == "Epoch" else Counter())

    (counter,) = counter_types(Counting())
    assert str(counter) == name
    assert counter.name.startswith("Counter at "), "suites have stored this"


@pytest.mark.parametrize("whole", ["1 204 331", "2.5 s", "conclave run bully n=3 --property 'no dead end'"])
def test_wrapping_keeps_numbers_and_commands_whole(whole):
    for words in range(45, 65):
        text = f"{'a ' * words}see: {whole}"
        assert whole in wrap_text(text) and wrap_text(text).split() == text.split()
