"""A proof that assumes more than the recorded one fails its suite, and one that assumes less passes."""

from itertools import product
from pathlib import Path

import pytest

from conclave.regression.suites.check_suites import SuiteOptions, check_one, judge
from conclave.regression.suites.ledger import Topic
from conclave.regression.suites.record import record
from conclave.regression.suites.suite import read_suite
from conclave.semantics.results.assumptions import Assumption, AssumptionKind, gained
from tests.random_cases import middle

OPTIONS = SuiteOptions(1 << 28)
SOURCE = """
from conclave import *
class Two(Election):
    claims = ("uniqueness", "termination")
    early_timeouts = Param({early})
    stage = Map(Election.Node, Range(3))
    net = Network(Election.Node, carries=None)
    @timeout(i=Election.Node, random={first})
    def stand(self, i):
        when(self.stage[i] == 0 and {guard})
        self.stage[i] = 1
        self.net.send(i, 1 - i, None)
    @timeout(i=Election.Node, random={second})
    def win(self, i):
        when(self.stage[i] == 1)
        self.stage[i] = 2
    @receive(net)
    def hear(self, i, sender, message):
        pass
    def is_leader(self, i):
        return i == 0 and self.stage[i] == 2
"""
PLAIN = {"early": 2, "first": False, "second": False, "guard": "True"}
WEAKER = {"early": 1, "first": True, "second": True, "guard": "self.net.count(i, 1 - i) == 0"}


@pytest.mark.parametrize("engine", ["explorer", middle("auto")])
def test_each_variant_against_the_suite_of_each_other(engine: str, tmp_path: Path) -> None:
    variants = [set(), *({name} for name in WEAKER), {"first", "second"}]
    runs = []
    suites = []
    for k, variant in enumerate(variants):
        (tmp_path / f"two{k}.py").write_text(SOURCE.format(**PLAIN | {name: WEAKER[name] for name in variant}))
        suite = tmp_path / f"two{k}.toml"
        suite.write_text(f'model = "two{k}.py"\n[[configuration]]\nparameters = {{ n = 2 }}\nengine = "{engine}"\n')
        checked = check_one(read_suite(suite).configurations[0], OPTIONS)
        assert checked.as_expected
        record([checked])
        runs.append(checked.run)
        suites.append(read_suite(suite).configurations[0])

    for old, new in product(range(len(variants)), repeat=2):
        topics = {entry.topic for entry in judge(suites[old], runs[new], OPTIONS).differences}
        assert (Topic.LIMITS in topics) == bool(variants[new] - variants[old]), (variants[old], variants[new])


@pytest.mark.quick
def test_only_the_same_assumption_to_a_lesser_degree_is_no_news() -> None:
    degrees = [0, 2, 10, None]
    cases = list(product(AssumptionKind, ["", "stand", "stand2"], range(len(degrees))))
    for old, new in product(cases, repeat=2):
        before = Assumption(old[0], old[1], degrees[old[2]], text="at line 1", brief="one")
        after = Assumption(new[0], new[1], degrees[new[2]], text="at line 2", brief="two")
        assert bool(gained([after], [before.stored])) == (old[:2] != new[:2] or new[2] < old[2])
