"""Copies of a model keep what they do not change, and its variant is apart from its sizes."""

from dataclasses import replace

from conclave.language.data.sizes import size_overrides
from conclave.language.data.stored_sizes import parse_stored_sizes, stored_sizes
from conclave.language.data.variant import LeafCeiling, Variant, copy_model, variant_of
from conclave.language.parameter_text import title_of
from conclave.language.timeouts.competition import competing_timing
from conclave.models.raft import Raft
from conclave.questions.follow_up import with_limits_of
from conclave.workers.serialization import from_bytes, to_bytes


def test_a_copy_keeps_what_it_does_not_change():
    variant = Variant(removed_rules=frozenset({"crash"}), requires_lasting_leader=True)
    model = Raft(crashes=1, n=3)
    copy = copy_model(copy_model(model, sizes={"int": 8}, variant=variant), parameters={"n": 2})
    assert title_of("raft", copy) == "raft crashes=1 n=2"
    assert size_overrides(copy) == {"int": 8}
    assert variant_of(copy) == variant
    assert {rule.name for rule in model.rules} - {rule.name for rule in copy.rules} == {"crash"}
    assert not size_overrides(copy_model(copy, keeps_sizes=False))


def test_only_fixed_parameters_rule_out_competing_candidates():
    assert competing_timing(copy_model(Raft(), parameters={"n": 2}))
    assert not competing_timing(copy_model(Raft(), fixes_parameters=True))


def test_a_follow_up_takes_the_limits_of_a_search_but_not_its_question():
    limits = Variant(gap_limit=0, widening=4, extra_stall=2, chosen_bounds=(("term", 16),))
    earlier = copy_model(Raft(n=2), sizes={"int": 8}, variant=replace(limits, requires_lasting_leader=True))
    later = with_limits_of(earlier, copy_model(Raft(n=2), variant=Variant(has_endless_ties=True)))
    assert variant_of(later) == replace(limits, has_endless_ties=True)
    assert size_overrides(later) == {"int": 8}


def test_another_process_gets_the_same_copy():
    copy = copy_model(Raft(), parameters={"n": 2}, sizes={"int": 8}, variant=Variant(absolute_limit=5))
    first, second = from_bytes(to_bytes([copy, copy_model(copy)]), Raft)
    assert first.parameters == copy.parameters
    assert first is second


def test_the_keys_of_released_files_are_translated():
    table = {"int": 8, "patience": 3, "saturated": 0, "known progress": 1, "lifted line 7": 7}
    table |= {"bound of debt": -16, "ceiling of log 1 term": 2}
    sizes, variant = parse_stored_sizes(table)
    assert sizes == {"int": 8}
    assert variant == Variant(
        extra_stall=3,
        gap_limit=0,
        has_known_progress=True,
        lifted_lines=frozenset({7}),
        chosen_bounds=(("debt", -16),),
        ceilings=(LeafCeiling("log", 1, "term", 2),),
    )
    assert stored_sizes(copy_model(Raft(n=2), sizes=sizes, variant=variant)) == table
