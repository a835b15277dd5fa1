"""Losing the store is ``party_cuts`` in every shipped model, and ``service_cuts`` beside a ``Party``."""

import pytest

from conclave import UNLIMITED, Coordination, Map, Param, Party, Range, Var, check, invariant
from conclave.command.main import main
from conclave.errors import ModelMistake, UsageError
from conclave.hints.faults.faults import faults_of, switched_off
from conclave.language.unbounded_delay import UnboundedDelay
from conclave.loading.find_model import find_model, shipped_models
from conclave.models.kubernetes import Kubernetes
from conclave.models.lock import Lock
from conclave.models.patroni import Patroni

PLURALS = [("kubernetes", "outages"), ("patroni", "outages"), ("lock", "cuts"), ("latch", "cuts")]


def states(model, **parameters) -> int:
    options = {"exhaustive": True}
    return check(model, properties="uniqueness", engine="explorer", options=options, n=2, **parameters).figures.states


def output(capsys, *words: str) -> str:
    main(list(words))
    return " ".join("".join(capsys.readouterr()).split())


@pytest.mark.parametrize(("name", "plural"), PLURALS)
def test_the_plural_of_the_fault_is_no_parameter(name: str, plural: str, capsys) -> None:
    remedy = f"no parameter {plural}; write party_cuts in its place"
    assert remedy in output(capsys, "run", name, f"{plural}=1")
    cls = find_model(name)
    for call in (lambda: check(name, **{plural: 1}), lambda: cls(**{plural: 1})):
        with pytest.raises(UsageError, match=remedy):
            call()
    with pytest.raises(ModelMistake, match=remedy):
        type("Mine", (cls,), {}, survives=f"{plural}=1")


@pytest.mark.parametrize(
    "members",
    [
        {"cuts": Param(1)},
        {"cuts": 1},
        {"is_calm": invariant(lambda self: self.cuts == 0)},
        {"seen": Var(Range(3), initial=lambda m: m.cuts)},
    ],
)
def test_a_subclass_may_not_use_the_plural(members: dict) -> None:
    with pytest.raises(ModelMistake, match="write party_cuts in place of cuts"):
        type("Mine", (Lock,), members)


def test_the_budget_stays_a_parameter() -> None:
    with pytest.raises(ModelMistake, match="party_cuts is a parameter, which limits the fault cut"):
        type("Mine", (Lock,), {"party_cuts": Lock.n - 1})


def test_another_plural_is_the_models_own() -> None:
    assert type("Mine", (Lock,), {"outages": Param(3)})(party_cuts=1).outages == 3


@pytest.mark.parametrize(("name", "plural"), PLURALS)
def test_output_has_one_name(name: str, plural: str, capsys) -> None:
    listed = output(capsys, "list", name)
    assert "party_cuts=0" in listed and f" {plural}=" not in listed
    cls = find_model(name)
    switches = [switch for fault in faults_of(cls) for switch in fault.values]
    assert switches.count("party_cuts") == 1 and plural not in (*switches, *switched_off(cls))


@pytest.mark.parametrize("name", shipped_models())
def test_it_is_offered_if_it_is_accepted(name: str, capsys) -> None:
    cls = find_model(name)
    delays = {delay: 0 for delay, one in cls.declared_parameters.items() if isinstance(one, UnboundedDelay)}
    try:
        is_accepted = bool(cls(party_cuts=1, **delays))
    except UsageError:
        is_accepted = False
    assert ("party_cuts=0" in output(capsys, "list", name)) == is_accepted


def test_a_partition_points_to_it(capsys) -> None:
    assert "write party_cuts=1" in output(capsys, "run", "patroni", "n=2", "partitions=1", "--property", "uniqueness")


@pytest.mark.parametrize("default", [1, Param(1)])
def test_a_subclass_may_give_it_a_default(default: object) -> None:
    cls = type("Cut", (Kubernetes,), {"party_cuts": default})
    assert states(cls) == states(Kubernetes, party_cuts=1) > states(Kubernetes)


@pytest.mark.parametrize("base", [Lock, Kubernetes, Patroni])
@pytest.mark.parametrize("budget", [1, UNLIMITED])
def test_beside_a_party_it_is_service_cuts(base: type, budget: int) -> None:
    cls = type("Both", (base,), {"disk": Party("disk")})
    assert states(cls, service_cuts=budget) == states(base, party_cuts=budget) > states(base) == states(cls)
    assert {"party_cuts", "service_cuts"} <= {switch for fault in faults_of(cls) for switch in fault.values}
    with pytest.raises(UsageError, match="no parameter service_cuts"):
        base(service_cuts=1)


def test_with_a_party_they_are_two_faults() -> None:
    class Both(Coordination):
        disk = Party("disk")
        leads = Map(Coordination.Node, bool)

    assert Both(party_cuts=1).cuts_left == 0
    assert "cut_from_party" in [rule.name for rule in Both(party_cuts=1).rules]
    assert "cut_from_party" not in [rule.name for rule in Both(service_cuts=1).rules]
    with pytest.raises(UsageError, match="no parameter cuts; write service_cuts in its place"):
        Both(cuts=1)
