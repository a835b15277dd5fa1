"""Names the faults that a check has left out although the model is meant to survive them.

Start with ``untried_faults``. A model may declare these faults (``language/faults/survived.py``); otherwise they follow
from what it uses. One fault that can happen is enough to keep most checks from reassuring. A lease, though, fails only
if several come together, so a model with clocks hears of each that is missing. No verdict depends on any of this.
"""

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property

from conclave.base.commands import command_line
from conclave.base.errors import ModelMistake, UsageError
from conclave.base.extras import extra
from conclave.hints.faults.faults import (
    CLOCK_RATE,
    CLOCK_SKEW,
    STAGGERED_START,
    Fault,
    faults_of,
    has_timed_links,
    in_units_of,
    permanent_faults,
    switched_off,
)
from conclave.hints.idle_parameters import idle_in_model, idle_parameters
from conclave.language.faults.clocks import Clocks
from conclave.language.faults.party_cuts import PARTY_CUTS
from conclave.language.faults.skew import CLOCK_STEPS, SKEW
from conclave.language.faults.survived import survived_faults
from conclave.language.model import Model
from conclave.language.parameter_text import instantiate, parameters_from_keywords
from conclave.language.timeouts.budget import EARLY_TIMEOUTS
from conclave.language.timeouts.parameters import SLOW_LINKS, START_WITHIN, has_start_parameter
from conclave.language.timeouts.rates import DRIFT_RATE
from conclave.language.timeouts.waits import has_phases
from conclave.language.timers import has_instants
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.questions import default_timing
from conclave.semantics.results.advisor import Advisor
from conclave.semantics.results.assumptions import DEFAULT_START
from conclave.semantics.results.engine_names import EVERY_N
from conclave.semantics.results.verdict import Run

WALL = Clocks.now.__name__
MONOTONIC = Clocks.monotonic.__name__

NOTHING_TRIED = "no fault was tried"
_ONLY_TIMING = {SLOW_LINKS: "only a slow link was tried", EARLY_TIMEOUTS: "only early timeouts were tried"}
_PARTLY_TRIED = "not every fault was tried"
_CLOCK_FAULTS = {WALL: (SKEW, CLOCK_STEPS), MONOTONIC: (DRIFT_RATE,)}
"""The parameters that affect the readings of each clock."""
_OF_CRASHES = ("crashes", "restarts")
"""A leader that is down uses no lease, so a check with other faults is not asked to add these."""


@dataclass(frozen=True)
class UntriedFaults:
    """What a check lacks. Values are text, as on the command line.

    finding: what the check has tried; empty if it lacks only the ``start``.
    declared: all that the model itself names; None if the ``faults`` are Conclave's choice.
    start: the window within which the nodes should start, if they poll.
    """

    finding: str
    faults: Mapping[str, str]
    declared: Mapping[str, str] | None
    start: Mapping[str, str]
    is_faultless: bool
    """Whether the check has no fault that can happen, apart from the default ones of timing."""

    @property
    def parameters(self) -> dict[str, str]:
        return {**self.faults, **self.start}

    @property
    def text(self) -> str:
        clauses = [self.finding] if self.finding else []
        if self.faults:
            subject = "such a model should" if self.declared is None else "the model is meant to"
            clauses.append(f"{subject} survive {' '.join(_assignments(self.faults))}")
        elif self.declared == {} and self.is_faultless:
            clauses.append("the model is meant to survive none")
        if self.start:
            clauses.append(f"the nodes poll, so let them start apart with {' '.join(_assignments(self.start))}")
        return "; ".join(clauses)

    @property
    def summary(self) -> str:
        """The few words that go with ``command``, which names the parameters."""
        if self.declared == {} and self.is_faultless:
            return f"{self.finding}, and none is claimed"
        return self.finding or "the nodes start together"

    def added_to(self, assignments: Sequence[str]) -> list[str]:
        """Return the assignments of a command line with these parameters. A range stays, and a value gives way."""
        given = {name: value for name, _, value in (one.partition("=") for one in assignments)}
        added = {name: value for name, value in self.parameters.items() if ".." not in given.get(name, "")}
        return _assignments(given | added)

    def command(self, subcommand: str, model: str, assignments: Sequence[str], options: Sequence[str] = ()) -> str:
        """Return the command that repeats a check with these parameters; empty if they add nothing."""
        completed = self.added_to(assignments)
        return command_line(subcommand, model, *completed, *options) if completed != [*assignments] else ""

    def as_dict(self) -> dict[str, object]:
        return {"text": self.text, "parameters": self.parameters, "no_fault": self.is_faultless}


def untried_faults(model: Model, idle: Collection[str] = (), is_for_every_n: bool = False) -> UntriedFaults | None:
    """Return what a ✓ for this configuration lacks, if anything.

    idle: the parameters that a search has found to have no effect.
    is_for_every_n: whether to keep to the parameters that a proof for every n accepts.
    """
    configuration = _Configuration(model, idle)
    if not configuration.off:
        return None

    is_faultless = not configuration.tried and not permanent_faults(model)
    if not is_faultless and not has_phases(model):
        return None
    faults = configuration.missing(is_faultless)
    if is_for_every_n:
        faults.pop(DRIFT_RATE, None)
    start = {} if is_for_every_n else _start_window(model)
    finding = configuration.finding(is_faultless) or (_PARTLY_TRIED if faults else "")
    if not finding and not start:
        return None
    return UntriedFaults(finding, faults, configuration.declared, start, is_faultless)


def untried_in(result: Run) -> UntriedFaults | None:
    """Like ``untried_faults``, for a result. One without a proof reassures nobody."""
    proofs = [verdict for verdict in result.verdicts if verdict.is_proof]
    if not proofs:
        return None
    is_for_every_n = any(proof.engine == EVERY_N and not proof.is_beside_explorer for proof in proofs)
    with extra("the hint on untried faults"):
        return untried_faults(result.model, idle_parameters(result), is_for_every_n)
    return None


def faults_to_add(model: Model) -> dict[str, str]:
    """Return the parameters that a command which Conclave proposes for this configuration should also have."""
    untried = untried_faults(model)
    return {} if untried is None else untried.parameters


class _Configuration:
    """The faults of a bound model."""

    def __init__(self, model: Model, idle: Collection[str]) -> None:
        self._model = model
        self._cls = type(model)
        self.off = switched_off(self._cls)
        self.declared = survived_faults(self._cls)

        useless = {START_WITHIN, *idle, *idle_in_model(model)}  # a start is no fault
        defaults = default_timing(self._cls)
        if SLOW_LINKS in defaults and not has_timed_links(model):
            useless.add(SLOW_LINKS)
        on = [name for name, off in self.off.items() if model.parameters[name] != off and name not in useless]
        self._default_timing = [name for name in on if name in defaults and model.parameters[name] == defaults[name]]
        self._chosen = [name for name in on if name not in self._default_timing]

    @property
    def tried(self) -> list[str]:
        return [name for name in self._chosen if name not in self._beside_clock]

    @cached_property
    def _clocks(self) -> set[str]:
        if not has_instants(self._model):
            return set()
        from conclave.hints.faults.clock_reads import clocks_read

        return clocks_read(self._model)

    @cached_property
    def _beside_clock(self) -> list[str]:
        """The faults of one clock in a model that reads only the other."""
        chosen = {name: clock for clock, names in _CLOCK_FAULTS.items() for name in names if name in self._chosen}
        return [name for name, clock in chosen.items() if self._clocks and clock not in self._clocks]

    def finding(self, is_faultless: bool) -> str:
        if self._beside_clock:
            (clock,) = self._clocks
            return f"{self._beside_clock[0]} does not affect {clock}(), the only clock that the model reads"
        if not is_faultless:
            return ""
        return _ONLY_TIMING[self._default_timing[0]] if self._default_timing else NOTHING_TRIED

    def missing(self, is_faultless: bool) -> dict[str, str]:
        """Return the faults to survive that are off, and that have an effect with the other parameters."""
        faults = dict(self._typical()) if self.declared is None else self.declared
        if not is_faultless:
            return self._usable({name: value for name, value in faults.items() if name not in _OF_CRASHES})
        return self._usable(faults) or self._usable({"crashes": "1"} if self.declared is None else {})

    def _typical(self) -> Iterator[tuple[str, str]]:
        """A clock matters only once the leader fails to renew, so its fault comes with one that causes this."""
        model = self._model
        has_store = self._accepts({PARTY_CUTS: "1"})
        if has_store:
            yield PARTY_CUTS, "1"
        elif model.declared_parties and PARTY_CUTS not in model.declared_parameters:
            yield "partitions", "1"  # these cut a program off from its store
        if WALL in self._clocks or (MONOTONIC in self._clocks and not has_store):
            yield "pauses", "1"
        for clock, fault in ((WALL, CLOCK_SKEW), (MONOTONIC, CLOCK_RATE)):
            if clock in self._clocks and fault in faults_of(self._cls):
                yield from _shown(model, fault).items()

    def _usable(self, faults: Mapping[str, str]) -> dict[str, str]:
        usable: dict[str, str] = {}
        for name, value in faults.items():
            if self._is_off(name) and self._accepts({**usable, name: value}):
                usable[name] = value
        return usable

    def _is_off(self, name: str) -> bool:
        parameter = self._cls.declared_parameters.get(name)
        return parameter is not None and self._model.parameters[name] == self.off.get(name, parameter.default)

    def _accepts(self, faults: Mapping[str, str]) -> bool:
        """Return whether the model takes these parameters, too, and each has an effect."""
        model = self._model
        advisor = Advisor.of(model)
        known = self.off.keys() | (self.declared or {}).keys()
        if not known >= faults.keys() or faults.keys() & {*advisor.refused_faults, *advisor.idle_faults()}:
            return False
        if not Traits.of(model).has_editable_rules:  # binding would execute the user's code
            return True
        try:
            values = parameters_from_keywords(self._cls, faults)
            changed = instantiate(self._cls, {**{name: model.parameters[name] for name in model.__given__}, **values})
        except UsageError, ModelMistake:
            return False
        return faults.keys().isdisjoint(idle_in_model(changed))


def _start_window(model: Model) -> dict[str, str]:
    """Nodes poll if their timers run from the start, and they send each other no messages."""
    if not has_start_parameter(type(model)):
        return {}
    nodes = range(model.parameters["n"])
    are_linked = any(links.has_link(i, j) for links in model.networks.values() for i in nodes for j in nodes)
    from conclave.verdicts.timing.common_start import assumed_start

    return {} if are_linked or DEFAULT_START not in assumed_start(model) else _shown(model, STAGGERED_START)


def _shown(model: Model, fault: Fault) -> dict[str, str]:
    values = in_units_of(model, fault).values
    return {name: model.declared_parameters[name].show(value) for name, value in values.items()}


def _assignments(values: Mapping[str, str]) -> list[str]:
    return [f"{name}={value}" for name, value in values.items()]
