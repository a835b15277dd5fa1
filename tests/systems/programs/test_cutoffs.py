"""A proof about programs names each choice of which the machine tries only a part."""

import pytest

from conclave import check
from conclave.loading.find_model import find_model
from conclave.semantics.interpreter.rebinder import Rebinder
from conclave.systems.programs import cutoffs, departures
from tests.random_cases import middle
from tests.systems.programs.program_files import write_program

TOP = "import random, uuid"
IDS = "for _ in range({}):\n    self.id = uuid.uuid4()\n    time.sleep(1)"
SAMPLE = "for a sample of random values"


@pytest.mark.parametrize(
    ("main", "parameters", "limits"),
    [
        ("time.sleep(random.randint(1, 8) / 10)", {}, []),
        ("self.draw = random.randint(1, 9)", {}, ["for the ends of random ranges"]),
        middle("self.draw = random.randint(1, 9)", {"random_options": 9}, []),
        middle("self.draw = random.choice(range(99))", {}, [SAMPLE]),
        (IDS.format(3), {}, [SAMPLE]),
        (IDS.format(4), {}, [SAMPLE, "if a random id is out of use after 3 more"]),
        middle(IDS.format(4), {"fresh_values": 2}, [SAMPLE]),
        middle("self.hash = hash('a') % 2", {}, ["for 4 seeds of hash()"]),
        ("self.hash = hash('a') % 2", {"hash_seeds": 2}, []),
        middle("self.order = list(set('abcde'))", {}, ["for some orders of sets"]),
        ("time.sleep(1 / 3)", {}, ["for durations rounded to 1 ms"]),
        middle("time.sleep(1 / 3)", {"tick_ms": 500}, []),
    ],
)
def test_a_limit_is_named_if_it_is_used_and_not_given(tmp_path, main, parameters, limits):
    model = Rebinder.of(find_model(str(write_program(tmp_path, main, TOP)))(n=1, **parameters)).for_search()
    assert [*dict.fromkeys(cutoff.text for cutoff in cutoffs.machine_cutoffs(model))] == limits


def test_each_departure_that_is_a_limit_has_a_text_with_its_numbers(tmp_path):
    model = Rebinder.of(find_model(str(write_program(tmp_path, "pass")))(n=1)).for_search()
    world = model._constants.world
    world.has_used_all_ids = True
    limits = [one for one in vars(departures).values() if isinstance(one, departures.NamedDeparture) and one.limit]
    assert len(limits) >= 33
    for departure in limits:
        world.assumptions = {departure.format(count=77, items="rows")}
        assert [cutoff.text for cutoff in cutoffs.machine_cutoffs(model)] == [departure.limit.text.format(count=77)]

    world.assumptions = {departures.CLOCKS_AGREE, departures.NO_PREEMPTION}
    world.has_plain_times = True
    assert [cutoff.text for cutoff in cutoffs.machine_cutoffs(model)] == ["in ticks of 1 s"]


@pytest.mark.soundness
def test_a_limit_does_not_depend_on_the_words_of_its_line(tmp_path):
    model = Rebinder.of(find_model(str(write_program(tmp_path, "pass")))(n=1)).for_search()
    limit, other = departures.ENDS_OF_RANGES, departures.CLOCKS_AGREE
    for departure, expected in (limit._replace(text=other.text), 1), (other._replace(text=limit.text), 0):
        model._constants.world.assumptions = {departure}
        assert len([*cutoffs.machine_cutoffs(model)]) == expected


def test_suites_store_a_departure_by_its_name_and_numbers():
    assert departures.LAST_TICK.format(place=" (a.py:3)", tick=12).subject == "last tick 12"
    assert departures.TICKS.format(seconds="0.5").subject == "ticks 0.5"
    assert departures.FEW_ORDERS.format(count=4, items="rows").subject == "few orders 4"


@pytest.mark.soundness
def test_a_bug_between_the_ends_of_a_range_gets_no_proof(tmp_path):
    path = write_program(tmp_path, "time.sleep(1)\nassert random.randint(1, 10**3) != 500", TOP)
    verdict = check(path, n=1, engine="explorer").verdict("no model error")
    assert (verdict.sign, verdict.qualifier) == ("◐", " for the ends of random ranges")


def test_the_annotations_of_a_dataclass_stay_as_they_are(tmp_path):
    top = """
    from dataclasses import dataclass
    from typing import ClassVar
    @dataclass
    class Lease:
        SECONDS: ClassVar[int] = 2
        holder: int = 0
    """
    path = write_program(tmp_path, "assert Lease(7).holder == 7\ntime.sleep(1)", top)
    path.write_text(f"from __future__ import annotations\n{path.read_text()}")
    assert check(path, n=1, engine="explorer").holds


def test_expressions_in_annotations_keep_their_text(tmp_path):
    top = """
    def renew(ticks: Between(1, N - 1)) -> Between(N + 1, type(N)):
        class Lease:
            left: Between(0, N - ticks)
        return Lease
    """
    main = (
        "assert renew.__annotations__ == {'ticks': 'Between(1, N - 1)', 'return': 'Between(N + 1, type(N))'}\n"
        "assert renew(1).__annotations__ == {'left': 'Between(0, N - ticks)'}\n"
        "time.sleep(1)"
    )
    path = write_program(tmp_path, main, top)
    path.write_text(f"from __future__ import annotations\n{path.read_text()}")
    assert check(path, n=1, engine="explorer").holds
