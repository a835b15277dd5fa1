"""Covers of real models, and the ordinary search to compare them with."""

from fractions import Fraction
from pathlib import Path

from conclave.base.deadline import Deadline
from conclave.checking.dispatch import dispatch
from conclave.engines.settings.cover import Cover
from conclave.engines.settings.failover import longest_failover
from conclave.engines.settings.parametric import ParametricAutomaton
from conclave.engines.settings.summary import summarize
from conclave.engines.settings.zone_oracle import ZoneOracle
from conclave.language.data.sizes import resized
from conclave.loading.find_model import find_model
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome

MODELS = Path(__file__).parent / "models"
MEMORY = 512 << 20


class Opened:
    """A model with ranges, from words like those of the command."""

    def __init__(self, words, properties=("uniqueness",), folder=MODELS):
        name, *assignments = words.split()
        values = dict(assignment.split("=") for assignment in assignments)
        box = {key: tuple(map(Fraction, value.split(".."))) for key, value in values.items() if ".." in value}
        self.fixed = {key: int(value) for key, value in values.items() if key not in box}
        self.cls = find_model(f"{folder / name}.py")
        model = self.cls(**self.fixed)
        model = resized(model, dict.fromkeys(model.networks, 16))
        states = Request(model, properties=properties).selection.states
        self.properties = [one.name for one in states]
        self.automaton = ParametricAutomaton(model, box, states)
        self.names = self.automaton.names
        self.domain = self.automaton.domain
        self.space = self.automaton.space(MEMORY)

    def summary(self, name="uniqueness"):
        cover = Cover(ZoneOracle(self.automaton, self.space, MEMORY, 1 << self.properties.index(name)), self.domain)
        cover.run(Deadline())
        return summarize(cover)

    def failover(self, safe):
        highest = 10 * sum(self.domain.span(axis)[1] + 1 for axis in self.domain.axes)
        oracle = ZoneOracle(self.automaton, self.space, MEMORY, asks_failover=True)
        return longest_failover(oracle, self.domain, safe, highest, Deadline())

    def holding_at(self, setting, prefers_zones=True):
        """Return the properties that hold at a whole setting, according to the ordinary search."""
        model = self.cls(**self.fixed, **dict(zip(self.names, map(int, setting), strict=True)))
        request = Request(model, properties=self.properties, memory=MEMORY, threads=1, prefers_zones=prefers_zones)
        run = dispatch(request, "explorer")
        outcomes = {name: run.verdict(name).outcome for name in self.properties}
        assert set(outcomes.values()) <= {Outcome.HOLDS, Outcome.VIOLATED}
        return {name for name, outcome in outcomes.items() if outcome is Outcome.HOLDS}
