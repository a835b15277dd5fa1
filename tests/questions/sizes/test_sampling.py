"""Sizes that grow with n are guessed before the first search, which saves compilations and changes no count."""

from dataclasses import dataclass

import pytest

from conclave import Election, Network, Var, check, receive, rule, when
from conclave.checking import sizing
from conclave.checking.adapters.explorer.engine import ExplorerEngine


@dataclass(frozen=True)
class Token:
    visited: tuple[int, ...]


class Tour(Election):
    """One token goes round, from the highest node, and collects all numbers."""

    claims = ("uniqueness",)
    has_begun = Var(bool)
    net = Network(Election.Node, carries=Token)

    @rule
    def begin(self):
        when(not self.has_begun)
        self.has_begun = True
        self.net.send(self.n - 1, 0, Token((self.n - 1,)))

    @receive(net)
    def forward(self, i, sender, token):
        if i not in token.visited:
            self.net.send(i, i + 1, Token((*token.visited, i)))

    def is_leader(self, i):
        return i == 0


def searches(n: int, monkeypatch: pytest.MonkeyPatch) -> int:
    requests = []
    original = ExplorerEngine.check
    with monkeypatch.context() as patch:
        patch.setattr(ExplorerEngine, "check", lambda engine, request: requests.append(1) or original(engine, request))
        result = check(Tour, n=n, engine="explorer")
    assert result.holds
    assert result.figures.states == n + 2
    return len(requests)


@pytest.mark.parametrize("n", [5, 7])
def test_one_search_is_enough(n: int, monkeypatch: pytest.MonkeyPatch) -> None:
    assert searches(n, monkeypatch) == 1


def test_the_model_needs_several_searches_without_the_guess(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sizing, "with_room_for_nodes", lambda model, sampled: model)
    assert searches(5, monkeypatch) == 3
