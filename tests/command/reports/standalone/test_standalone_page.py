"""A page without a server does what the model does: opened from a file, in a browser."""

from __future__ import annotations

from enum import Enum
from pathlib import Path
from typing import Any

import pytest

from conclave import (
    UNLIMITED,
    Anything,
    Counter,
    Formula,
    Map,
    Model,
    Network,
    Range,
    Var,
    atom,
    check,
    eventually_always,
    explore,
    fault,
    invariant,
    receive,
    rule,
    temporal,
    when,
    within,
)
from conclave.base.errors import UsageError
from conclave.checking.sizing import fit_sizes
from conclave.command.reports.standalone import standalone_page
from conclave.models.bully import Bully
from conclave.models.chang_roberts import ChangRoberts
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.results.verdict import Run
from tests.command.reports.browser import Browser, asked
from tests.command.reports.examples import Hasty
from tests.language.log_exchange import Asking


def opened(browser: Browser, path: Path, model: type[Model], **parameters: Any) -> None:
    """Write the page of a model, and open the file."""
    explore(model, **parameters).save(path)
    browser.open(path.as_uri())


def opened_without_verdicts(browser: Browser, path: Path, model: Model) -> None:
    """Open a page that has to check the state properties itself."""
    standalone_page.standalone_page("model", model, lambda: Run(model, "model", {}, ())).save(path)
    browser.open(path.as_uri())


@pytest.mark.parametrize("faults", [{}, {"crashes": 1, "restarts": 1}])
def test_verdicts_are_those_of_conclave(chromium: Browser, tmp_path: Path, faults: dict[str, int]) -> None:
    opened(chromium, tmp_path / "page.html", Hasty, n=2, **faults)
    told = {
        one["property"]: (one["outcome"], len(one.get("steps", ""))) for one in asked(chromium, "check", {})["verdicts"]
    }
    assert told == {
        one.property: (one.outcome.value, len(one.trace or ()))
        for one in check(Hasty, n=2, **faults).verdicts
        if (one.property, one.outcome.value) != ("no model error", "holds")
    }
    opened_without_verdicts(chromium, tmp_path / "bare.html", Hasty(n=2, **faults))
    own = asked(chromium, "check", {})["verdicts"]
    assert own and all(told[one["property"]] == (one["outcome"], len(one.get("steps", ""))) for one in own)
    assert chromium.errors() == []


@pytest.mark.middle
def test_the_page_finds_as_many_states_as_conclave(chromium: Browser, tmp_path: Path) -> None:
    opened_without_verdicts(
        chromium, tmp_path / "page.html", fit_sizes(Bully(n=2, crashes=UNLIMITED, restarts=UNLIMITED))
    )
    run = check(Bully, n=2, crashes=UNLIMITED, restarts=UNLIMITED)
    assert run.figures is not None
    told = {one["property"]: one["reason"] for one in asked(chromium, "check", {})["verdicts"]}
    assert (
        told["agreement"]
        == f"All {run.figures.states} states were explored, up to the horizon: net.count(i, j) < room()."
    )
    assert "no terminal state is reachable" in told["no stuck state"]


def test_steps_are_those_of_the_interpreter(chromium: Browser, tmp_path: Path) -> None:
    opened(chromium, tmp_path / "page.html", Hasty, n=2, crashes=1, restarts=1, losses=1)
    interpreter = Interpreter(Hasty(n=2, crashes=1, restarts=1, losses=1))
    state, names = next(interpreter.initial_states()), list[str]()
    for place in (0, 1, 3, 0, 2, 1, 0):
        outcomes = interpreter.outcomes(state)
        found = asked(chromium, "next", {"initial": 0, "steps": names})
        assert [one["name"] for one in found["possible"]] == [str(one.step) for one in outcomes]
        outcome = outcomes[place % len(outcomes)]
        assert outcome.state is not None
        state = outcome.state
        names.append(str(outcome.step))


def test_instances_logs_and_wide_sets_are_shown_as_in_python(chromium: Browser, tmp_path: Path) -> None:
    opened(chromium, tmp_path / "page.html", Asking, n=2)
    interpreter = Interpreter(Asking(n=2))
    state, names = next(interpreter.initial_states()), list[str]()
    while outcomes := interpreter.outcomes(state):
        found = asked(chromium, "next", {"initial": 0, "steps": names})
        assert [one["name"] for one in found["possible"]] == [str(one.step) for one in outcomes]
        state = outcomes[-1].state
        names.append(str(outcomes[-1].step))
    assert any("Answer(" in name for name in names)


def test_property_is_false_only_in_its_scope(chromium: Browser, tmp_path: Path) -> None:
    opened(chromium, tmp_path / "page.html", Hasty, n=2)
    assert "agreement" not in asked(chromium, "next", {"initial": 0, "steps": []})["violated"]
    found = asked(
        chromium, "search", {"initial": 0, "steps": [], "what": "predicate", "name": "agreement", "value": False}
    )
    shortest = check(Hasty, n=2).verdict("agreement").trace
    assert (found["steps"] is None) == (shortest is None)
    assert shortest is None or len(found["steps"]) == len(shortest)


def test_a_notebook_shows_the_page(chromium: Browser, tmp_path: Path) -> None:
    shown = explore(Hasty, n=2)._repr_html_()
    (tmp_path / "cell.html").write_text(f"<script>document.documentElement.dataset.ready = 'yes'</script>{shown}")
    chromium.open((tmp_path / "cell.html").as_uri())
    chromium.driver.switch_to.frame(0)
    wait = chromium.wait()
    wait.until(lambda driver: chromium.js("return document.documentElement.dataset.shown") == "0/0")
    chromium.js("document.querySelector('button.step').click()")
    wait.until(lambda driver: chromium.js("return document.documentElement.dataset.shown") == "1/1")
    chromium.driver.switch_to.default_content()


Word = Enum("Word", {"</script><b>bold</b>": 0, "\"quoted\" & 'so'": 1})


class Marked(Model):
    """A model whose names attack the page that shows them: </script><b>bold</b> & "quotes"."""

    said = Map(Word, Word)

    @rule(i=Word, word=Word)
    def say(self, i: Word, word: Word) -> None:
        """</script><script>alert(2)</script>"""
        when(self.said[i] != word)
        self.said[i] = word


def test_names_of_a_model_stay_text(chromium: Browser, tmp_path: Path) -> None:
    opened(chromium, tmp_path / "page.html", Marked)
    assert chromium.js("return document.querySelectorAll('b, .next script').length") == 0
    assert "</script><b>bold</b>" in chromium.js("return document.querySelector('.next').textContent")
    assert chromium.errors() == []


class Growing(Model):
    """Nodes count on, and tell each other."""

    Node = Range(2)
    Term = Counter(spread=2)
    term = Map(Node, Term)
    net = Network(Node, carries=Term, capacity=1)

    @rule(i=Node)
    def grow(self, i: int) -> None:
        self.term[i] += 1

    @rule
    def tell(self) -> None:
        when(self.net.count(0, 1) == 0)
        self.net.send(0, 1, self.term[0])

    @receive(net)
    def hear(self, i: int, sender: int, term: int) -> None:
        self.term[i] = max(term, self.term[i])


def test_unbounded_counters_show_their_actual_values(chromium: Browser, tmp_path: Path) -> None:
    opened(chromium, tmp_path / "page.html", Growing)
    steps = ["grow(i=0)", "grow(i=1)", "grow(i=0)", "grow(i=1)"]
    table = asked(chromium, "run", {"initial": 0, "steps": steps})["data"]["table"]
    assert [text for _, text in table["states"][-1]] == ["2"]


def test_a_model_with_too_many_steps_is_refused(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(standalone_page, "MAX_INSTANCES", 3)
    with pytest.raises(UsageError, match="different steps; a page can hold 3"):
        explore(Hasty, n=2)


def test_temporal_counterexample_can_be_played(chromium: Browser, tmp_path: Path) -> None:
    opened(chromium, tmp_path / "page.html", Behind)
    (found,) = [one for one in asked(chromium, "check", {})["verdicts"] if one["property"] == "catches up"]
    assert found["outcome"] == "violated"
    assert "problem" not in asked(chromium, "run", {"initial": found["initial"], "steps": found["steps"]})


class Behind(Growing):
    """A node that hears nothing need not catch up."""

    @temporal
    def catches_up(self) -> Formula:
        return eventually_always(atom(lambda m: m.term[0] == m.term[1], "both are equal"))


class Bounded(Model):
    """A number grows, and a fault makes it grow faster; the model follows neither beyond 2."""

    number = Var(Range(5))

    @rule
    def grow(self) -> None:
        when(self.number < 3)
        within(self.number < 2)
        self.number += 1

    @fault
    def jump(self) -> None:
        within(self.number == 0)
        self.number += 1


def test_horizon_is_no_step_and_makes_searches_inconclusive(chromium: Browser, tmp_path: Path) -> None:
    opened(chromium, tmp_path / "page.html", Bounded)
    for steps, enabled in (([], ["grow()", "jump()"]), (["grow()"], ["grow()"]), (["grow()", "grow()"], [])):
        found = asked(chromium, "next", {"initial": 0, "steps": steps})
        assert [one["name"] for one in found["possible"]] == enabled
    wanted = {"what": "cell", "place": 0, "text": "4"}
    assert not asked(chromium, "search", {"initial": 0, "steps": [], **wanted})["whole"]


class Many(Model):
    """More initial states than a page holds, the last of which is bad."""

    number = Var(Range(600), initial=Anything)

    @rule
    def rest(self) -> None:
        when(self.number == 0)
        self.number = 1

    @invariant
    def small(self) -> bool:
        return self.number < 599

    @invariant
    def below(self) -> bool:
        return self.number < 600


def test_page_without_all_initial_states_reports_verdicts_for_all(chromium: Browser, tmp_path: Path) -> None:
    opened(chromium, tmp_path / "page.html", Many)
    told = {one["property"]: one["outcome"] for one in asked(chromium, "check", {})["verdicts"]}
    assert told == {"small": "violated", "below": "holds"}


def wide_model(low: int, high: int) -> type[Model]:
    """Return a model whose variable goes from ``low`` to ``high`` in two steps."""

    class Wide(Model):
        x = Var(Range(low, high + 1))

        @rule
        def jump(self) -> None:
            when(self.x in (low, high - 1))
            self.x = high - 1 if self.x == low else high

        @invariant
        def below_top(self) -> bool:
            return self.x != high

    return Wide


@pytest.mark.parametrize("low", [5, 0, -5, -(2**30), 1 - 2**31])
def test_wide_integers_survive_packing(chromium: Browser, tmp_path: Path, low: int) -> None:
    for high in (9, 2**30, 2**31 - 2):
        opened_without_verdicts(chromium, tmp_path / f"{high}.html", wide_model(low, high)())
        verdict = next(v for v in asked(chromium, "check", {})["verdicts"] if v["property"] == "below top")
        assert (verdict["outcome"], len(verdict.get("steps", ()))) == ("violated", 2), high


def test_messages_of_a_ring_are_named_as_in_python(chromium: Browser, tmp_path: Path) -> None:
    opened(chromium, tmp_path / "page.html", ChangRoberts, identities=(12, 3), announcement=True)
    steps = ["stand(i=0)", "on_identity(i=1, sender=0, candidate=12)", "on_identity(i=0, sender=1, candidate=12)"]
    (step,) = asked(chromium, "next", {"initial": 0, "steps": steps})["possible"]
    assert step["name"] == "on_identity(i=1, sender=0, candidate=-12)"
    assert step["words"] == "on_identity(i=1) takes ELECTED 12 from id 12"
