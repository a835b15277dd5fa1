"""If the stated lemmas fail and a small instance violates the property, no time goes into guessing more lemmas."""

import pytest

from conclave import Election, Map, check, lemma, rule
from conclave.engines.every_n.prover import InvariantProver


class Rush(Election):
    is_awake = Map(Election.Node, bool)
    leads = Map(Election.Node, bool)

    @rule(i=Election.Node)
    def advance(self, i: int) -> None:
        self.leads[i] = self.is_awake[i]
        self.is_awake[i] = True

    def is_leader(self, i: int) -> bool:
        return self.leads[i]

    @lemma
    def leaders_are_awake(self) -> bool:
        return all(self.is_awake[i] for i in self.Node if self.leads[i])


def test_no_lemmas_are_guessed(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(InvariantProver, "_prove_about_rules", lambda *_: pytest.fail("lemmas are guessed"))
    result = check(Rush, engine="every-n", properties="uniqueness")
    assert len(result.violated["uniqueness"].trace) == 4
