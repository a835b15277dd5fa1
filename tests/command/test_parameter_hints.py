"""What the command line accepts as a value or a range, and what it says of parameters."""

from itertools import product
from random import Random

import pytest

from conclave import Election, Map, Model, Param, Party, check, rule, when
from conclave.base.errors import UsageError
from conclave.command.main import main
from conclave.hints.idle_parameters import idle_parameters
from conclave.language.parameter_text import parameters_from_keywords, parameters_from_table, parse_parameters
from conclave.regression.suites.grid import parse_ranges


class Knobs(Model):
    size = Param(1)
    fixed = Param(False)


def test_a_misspelled_range_gets_a_hint_that_works():
    for low, separator in product(Random(0).sample(range(10**6), 10), ",-:"):
        with pytest.raises(UsageError) as refusal:
            parse_parameters(Knobs, [f"size={low}{separator}{low + 2}"])
        for text in (str(refusal.value).split()[-1], f"size={low:_}..{low + 2:_}"):
            assert parse_ranges(Knobs, [text]) == {"size": [low, low + 1, low + 2]}


def test_on_and_off_are_truth_values():
    assert [parse_parameters(Knobs, [f"fixed={word}"])["fixed"] for word in ("on", "OFF")] == [True, False]


def test_a_missing_leader_within_says_how_to_get_it():
    with pytest.raises(UsageError, match="declare leader_within = Param"):
        parse_parameters(Knobs, ["leader_within=3"])


def test_seconds_limit_the_loading_of_a_cell(tmp_path, capsys):
    file = tmp_path / "slow.py"
    file.write_text(
        "from conclave import Model, Param, Range, Var, rule\n"
        "class Slow(Model):\n"
        "    n = Param(1)\n"
        "    x = Var(Range(lambda m: max(m.n for _ in range(10**9))))\n"
        "    @rule\n"
        "    def stay(self): pass\n"
    )
    assert main(["run", str(file), "n=2..2", "--seconds", "0.1"]) == 2
    assert "while the model was being loaded" in capsys.readouterr().err


@pytest.mark.parametrize("outages", [0, 2])
def test_one_parameter_for_crashes_and_restarts_has_an_effect(outages):
    class Served(Election):
        n = Param(1)
        outages = Param(1)
        api = Party("api", crashes=outages, restarts=outages)
        leads = Map(Election.Node, bool)

        @rule(i=Election.Node)
        def lead(self, i):
            when(self.is_up(self.api))
            self.leads[i] = True

        def is_leader(self, i):
            return self.leads[i]

    assert not idle_parameters(check(Served, outages=outages))


def test_a_list_of_truth_values_is_a_range():
    ranges = parse_ranges(Knobs, ["fixed=off,true,false", "size=1..2"])
    assert [*ranges.items()] == [("fixed", ["false", "true"]), ("size", [1, 2])]
    for text, problem in ("fixed=false,maybe", "not 'maybe'"), ("fixed=true,size=2", "separate parameters by spaces"):
        with pytest.raises(UsageError, match=problem):
            parse_ranges(Knobs, [text])


def test_lists_give_a_grid(capsys):
    assert main(["run", "chang-roberts", "n=2", "order=fifo,any", "--property", "uniqueness"]) == 0
    assert "order=fifo  ✓\n  order=any   ✓" in capsys.readouterr().out


@pytest.mark.parametrize("name", ["slow_links", "suspends", "drift_rate", "skew", "clock_steps"])
def test_a_model_without_durations_may_turn_off_a_fault_of_time(name):
    assert parse_parameters(Knobs, [f"{name}=0", "size=2"]) == {"size": 2}
    assert parameters_from_keywords(Knobs, {name: 0}) == parameters_from_table(Knobs, {name: 0}) == {}

    class WithConstant(Knobs):
        pass

    setattr(WithConstant, name, 3)
    for model, setting in (Knobs, f"{name}=1"), (WithConstant, f"{name}=0"):
        with pytest.raises(UsageError, match=f"has no parameter {name}"):
            parse_parameters(model, [setting])
