"""Losing the store is ``party_cuts`` in every shipped model, and the former names mean the same."""

import json
from pathlib import Path

import pytest

from conclave import Coordination, Map, Param, Party, check, invariant
from conclave.checking.faults.faults import faults_of, switched_off
from conclave.checking.loading.find_model import find_model, shipped_models
from conclave.command.main import main
from conclave.errors import UsageError
from conclave.models.kubernetes import Kubernetes
from conclave.models.lock import Lock

FORMER = [("kubernetes", "outages"), ("patroni", "outages"), ("lock", "cuts"), ("latch", "cuts")]


def states(model, **parameters) -> int:
    options = {"exhaustive": True}
    return check(model, properties="uniqueness", engine="explorer", options=options, n=2, **parameters).figures.states


def output(capsys, *words: str) -> str:
    main(list(words))
    return " ".join("".join(capsys.readouterr()).split())


@pytest.mark.parametrize(("name", "former"), FORMER)
def test_both_names_allow_the_same_fault(name: str, former: str) -> None:
    assert states(name) < states(name, party_cuts=1) == states(name, **{former: 1})
    model = find_model(name)(party_cuts=2)
    assert getattr(model, former) == getattr(type(model)(**model.parameters), former) == 2


@pytest.mark.parametrize(("name", "former"), FORMER)
def test_output_has_one_name(name: str, former: str, capsys) -> None:
    listed = output(capsys, "list", name)
    assert "party_cuts=0" in listed and f" {former}=" not in listed
    cls = find_model(name)
    switches = [switch for fault in faults_of(cls) for switch in fault.values]
    assert switches.count("party_cuts") == 1 and former not in (*switches, *switched_off(cls))


@pytest.mark.parametrize("name", shipped_models())
def test_it_is_offered_if_it_is_accepted(name: str, capsys) -> None:
    try:
        is_accepted = bool(find_model(name)(party_cuts=1))
    except UsageError:
        is_accepted = False
    assert ("party_cuts=0" in output(capsys, "list", name)) == is_accepted


def test_giving_both_is_refused(capsys) -> None:
    assert "outages is another name for party_cuts" in output(capsys, "run", "patroni", "outages=1", "party_cuts=1")
    for call in (lambda: check(Lock, cuts=1, party_cuts=1), lambda: Lock(cuts=1, party_cuts=2)):
        with pytest.raises(UsageError, match="cuts is another name for party_cuts"):
            call()


@pytest.mark.parametrize("given", ["outages", "party_cuts"])
def test_scripts_get_the_name_that_they_give(given: str, capsys) -> None:
    main(["run", "patroni", "n=2", f"{given}=1", "--property", "uniqueness", "--json"])
    assert json.loads(capsys.readouterr().out)["parameters"] == {"n": "2", given: "1"}
    assert check("patroni", properties="uniqueness", n=2, **{given: 1}).parameters == {"n": "2", given: "1"}


def test_a_partition_points_to_it(capsys) -> None:
    assert "write party_cuts=1" in output(capsys, "run", "patroni", "n=2", "partitions=1", "--property", "uniqueness")


SUBCLASS = """
from conclave import Param
from conclave.models.mistakes.kubernetes import LongDeadline

class Mine(LongDeadline):
    where = {"n": 2, "outages": 2}
    outages = Param(1)
"""


def test_a_subclass_may_redefine_the_former_name(tmp_path: Path, capsys) -> None:
    file = tmp_path / "mine.py"
    file.write_text(SUBCLASS)
    assert find_model(str(file))().party_cuts == 1
    assert "party_cuts=2 " in output(capsys, "run", str(file))
    assert "✓ uniqueness" in output(capsys, "run", str(file), "party_cuts=0")
    assert "outages=0 ✓ outages=1 ✗" in output(capsys, "run", str(file), "outages=0..1", "--property", "uniqueness")


@pytest.mark.parametrize(("default", "status"), [(1, 0), (2, 1)])
def test_a_recorded_default_is_still_guarded(default: int, status: int, tmp_path: Path) -> None:
    (tmp_path / "mine.py").write_text(SUBCLASS)
    suite = tmp_path / "mine.toml"
    suite.write_text(
        'model = "mine.py"\n[[configuration]]\nname = "two"\nparameters = { n = 2 }\nonly = ["uniqueness"]\n'
        'expect = { uniqueness = "violated" }\nbecause = { uniqueness = "a long deadline" }\n'
    )
    assert main(["check", str(suite), "--record", "--processes", "1"]) == 0
    assert 'party_cuts = "1"' in suite.read_text()
    suite.write_text(suite.read_text().replace('party_cuts = "1"', f'outages = "{default}"'))
    assert main(["check", str(suite), "--processes", "1"]) == status


def test_a_subclass_may_give_the_present_name_a_default() -> None:
    class Cut(Kubernetes):
        party_cuts = Param(1)

    assert states(Cut) == states(Kubernetes, outages=1)


def test_a_subclass_keeps_its_own_party_cuts() -> None:
    class Own(Kubernetes):
        party_cuts = Param(7)

        @invariant
        def is_seven(self):
            return self.party_cuts == 7

    assert (Own().outages, Own(outages=1).party_cuts, Own(outages=1, party_cuts=3).outages) == (0, 7, 1)
    assert states(Own, outages=1) == states(Kubernetes, outages=1)


def test_with_a_party_they_are_two_faults() -> None:
    class Both(Coordination):
        disk = Party("disk")
        leads = Map(Coordination.Node, bool)

    assert Both(party_cuts=1).cuts == 0
    assert "cut_from_party" in [rule.name for rule in Both(party_cuts=1).rules]
    assert "cut_from_party" not in [rule.name for rule in Both(cuts=1).rules]


@pytest.mark.parametrize("changed", ["cuts", "party_cuts"])
def test_either_name_changes_a_copy_of_the_parameters(changed: str) -> None:
    copy = Lock(**{**Lock(n=2, cuts=2).parameters, changed: 1})
    assert copy.cuts == copy.parameters["party_cuts"] == 1
