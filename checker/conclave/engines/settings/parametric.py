"""A model with open parameters as one timed automaton, whose bounds on clocks are linear forms.

It is the automaton of the zones for an open copy (``language/timeouts/open_clock.py``). No code of the model sees a
value of an open parameter, so its locations and moves are those of every setting.
"""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import replace
from fractions import Fraction
from functools import cached_property
from math import lcm
from typing import Any

from conclave.base.errors import ModelMistake, UsageError
from conclave.base.exact import as_fraction
from conclave.base.form_text import form_text
from conclave.base.open_time import (
    ROUNDS,
    ROUNDS_DOWN,
    CannotOpen,
    ChangesInBox,
    LinearForm,
    NeedsValue,
    OpenBox,
    Ranges,
    TooWide,
    value_at,
)
from conclave.engines.settings.lattice import DENSE, Lattice
from conclave.engines.settings.polytope import Face, Polytope
from conclave.engines.zones.automaton import Automaton
from conclave.engines.zones.space import ZoneSpace
from conclave.engines.zones.symmetry import find_renamings, identity
from conclave.engines.zones.undecided import Undecided
from conclave.language.data.variant import copy_model, variant_of
from conclave.language.diagnostics.source_positions import SHIPPED_DIRS, exception_position
from conclave.language.model import Model
from conclave.language.properties import Property
from conclave.language.timeouts.durations import Duration
from conclave.language.timeouts.open_clock import OpenClock
from conclave.language.timeouts.open_ranges import check_ranges
from conclave.language.timeouts.parameters import LONGEST_STALL
from conclave.language.timeouts.timing import timing_of
from conclave.language.timeouts.waits import control_copy
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.native.compiled import compile_native
from conclave.semantics.transitions.system import IgnoredMessages

_REMEDIES = {ROUNDS_DOWN: "write / in place of //", ROUNDS: "leave that out"}


class ParametricAutomaton:
    """The automaton of a model for all settings in a box.

    In ``automaton``, each L bound, deadline and lower guard is an index into ``forms``. An upper guard v stands for
    "before forms[v + 1]", as ``Bound`` defines it. Only the slots of phases have plain numbers.
    """

    def __init__(self, model: Model, ranges: Ranges, properties: Sequence[Property]) -> None:
        """Raise ``CannotOpen`` unless only durations depend on the parameters with ranges, and these linearly."""
        check_ranges(model, ranges)
        self.model = model
        self.ranges = ranges
        self.names = tuple(ranges)
        self.properties = list(properties)
        self._box = OpenBox(ranges, [as_fraction(model.parameters[name]) for name in ranges])

        variant = replace(variant_of(model), is_control=True)
        with self._refusing("a declaration or an initial value"):
            copy = copy_model(model, parameters=self._box.parameters(), variant=variant)
        with self._refusing("check_parameters"), self._box.validating():
            copy.check_parameters()
        with self._refusing("a step or a property"):
            self.control = compile_model(copy, self.properties, for_search=True)
            self.automaton = Automaton(self.control)

        clock = timing_of(self.control.model)
        assert isinstance(clock, OpenClock)
        self._clock = clock
        self.forms = clock.forms
        self.default_stall = clock.default_stall if self.automaton.clocks.stalls or clock.pauses else None
        self._compare_with_own_durations()
        self.lattice = self._whole_settings() if self.automaton.is_discrete else DENSE

    @cached_property
    def conditions(self) -> list[Face]:
        """The faces that cut invalid settings off the box: by ``check_parameters``, or for an invalid duration."""
        forms = (form for duration in self._durations for form in self._clock.conditions_of(duration))
        of_durations = [(form, False) for form in forms if self._box.extremes(form)[0] < 0]
        return list(dict.fromkeys(Face.of(*condition) for condition in (*self._box.assumptions, *of_durations)))

    @cached_property
    def domain(self) -> Polytope:
        """The valid settings in the box."""
        domain = Polytope.box([*self.ranges.values()]).meet(self.conditions)
        if domain is None:
            problem = "each setting in these ranges has a negative or reversed duration, or fails check_parameters"
            raise UsageError(f"{problem}: give ranges around a valid setting")
        return domain

    @cached_property
    def directions(self) -> tuple[int, ...]:
        """For each parameter, 1 if a higher value keeps all runs, -1 if a lower one does, and else 0.

        A run stays one if the range of a timer widens. The latency and the length of a stall are only upper limits,
        too: with a longer latency, the same run needs its stall later, or not at all. So the model must not see
        its stalls. And time must be dense, since a tile may end between two whole settings, where no stall can begin.
        """
        if self.automaton.clocks.stalls and (self.control.inspected_networks or self.automaton.is_discrete):
            return (0,) * len(self.names)
        return tuple(map(self._direction, range(1, len(self.names) + 1)))

    @property
    def unused(self) -> list[str]:
        """The open parameters on which no clock depends."""
        used = self._box.names_in(*(self.forms[code] for duration in self._durations for code in duration))
        return [name for name in self.names if name not in used]

    @cached_property
    def open_deadlines(self) -> list[LinearForm]:
        """The longest times of timers, messages and stalls, as far as they depend on the setting."""
        forms = dict.fromkeys(self.forms[duration.longest] for duration in self._durations)
        return [form for form in forms if self._box.names_in(form)]

    @property
    def has_zero_deadline(self) -> bool:
        """Whether some timer or message is due at once at every setting."""
        is_delivered_at_once = bool(self._clock.links) and not self._clock.latency
        return is_delivered_at_once or any(not duration.longest for duration in self._durations)

    def parameters_at(self, setting: Sequence[Fraction]) -> dict[str, Any]:
        """Return the parameters with which the model has the runs of this automaton at a setting."""
        values = dict(zip(self.names, setting, strict=True))
        if self.default_stall is not None:
            values[LONGEST_STALL] = value_at(self.default_stall, setting)
        return {name: value.numerator if value.denominator == 1 else value for name, value in values.items()}

    def model_at(self, setting: Sequence[Fraction]) -> Model:
        return copy_model(self.model, parameters=self.parameters_at(setting))

    def space(self, memory: int, ignored: Sequence[IgnoredMessages] = (), is_symmetric: bool = False) -> ZoneSpace:
        """Compile the automaton to machine code. A symmetry preserves the codes, and so holds for every setting."""
        automaton = self.automaton
        renamings = find_renamings(automaton, []) if is_symmetric else [identity(automaton)]
        native = compile_native(replace(automaton.system, ignored=tuple(ignored)), optimized=False)
        return ZoneSpace(automaton, native, memory, renamings)

    @cached_property
    def _durations(self) -> list[Duration]:
        """The codes of all that takes time: timers, messages and stalls."""
        clock = self._clock
        timers = (timer for timer in clock.timers.values() if timer.timeout.has_deadline)
        durations = clock.varying | {timer.duration for timer in timers if timer.duration is not None}
        if self.automaton.clocks.links:
            durations.add(Duration(0, clock.latency))
        if self.automaton.clocks.stalls:
            durations.add(Duration(0, clock.longest_stall))
        return sorted(durations)

    def _whole_settings(self) -> Lattice:
        """Return the whole settings at which each term of each duration is whole."""
        forms = [self.forms[code] for duration in self._durations for code in duration]
        for form in forms:
            if form[0].denominator != 1:
                problem = f"clocks show whole units, but the duration {form_text(form, self.names)} adds a fraction"
                raise CannotOpen(self._box.names_in(form), problem)
        axes = range(1, len(self.names) + 1)
        return Lattice(tuple(lcm(*(form[axis].denominator for form in forms)) for axis in axes))

    def _compare_with_own_durations(self) -> None:
        """Refuse a duration that tells an open time from a number, as by its type. No operation shows that."""
        own = self._box.valid
        if not all(low <= value <= high for value, (low, high) in zip(own, self.ranges.values(), strict=True)):
            return
        timing = timing_of(self.model)
        for key, timer in self._clock.timers.items():
            rule = timer.timeout.rule
            if rule.name not in timing.waits or timer.duration is None:
                continue
            forms = [self.forms[code] for code in timer.duration]
            expected = [ticks * as_fraction(timing.resolution) for ticks in timing.timers[key].duration or ()]
            if [value_at(form, own) for form in forms] != expected:
                names = self._box.names_in(*forms) or self.names
                problem = _not_linear(rule.name, names, "it depends on the type of a value, or on an earlier call")
                raise CannotOpen(names, problem, rule.position)

    def _direction(self, k: int) -> int:
        forms = self.forms
        gains = (gain for shortest, longest in self._durations for gain in (-forms[shortest][k], forms[longest][k]))
        signs = {1 if gain > 0 else -1 for gain in gains if gain}
        return signs.pop() if len(signs) == 1 else 0

    @contextmanager
    def _refusing(self, reader: str) -> Iterator[None]:
        """Within the block, raise ``CannotOpen`` for all that fails only because some values are open."""
        try:
            yield
        except NeedsValue as need:
            problem = _not_linear(need.timeout, need.names, need.use) if need.timeout else _is_read(reader, need.names)
            position = exception_position(need) or need.position
            is_editable = position is None or not position.file.startswith(SHIPPED_DIRS)
            if need.timeout and need.use in _REMEDIES and is_editable:
                problem += f"; {_REMEDIES[need.use]}, since a duration need not be whole"
            refusal = TooWide if isinstance(need, ChangesInBox) else CannotOpen
            raise refusal(need.names, problem, position) from None
        except Undecided as obstacle:
            raise CannotOpen((), str(obstacle)) from None
        except ModelMistake as mistake:
            compile_model(control_copy(self.model), self.properties, for_search=True)  # it may be the model's own
            names = self._box.last_shown
            problem = _is_read(reader, names) if names else f"with open durations, {mistake.problem}"
            raise CannotOpen(names, problem, mistake.position) from None


def _is_read(reader: str, names: Sequence[str]) -> str:
    return f"{reader} reads {' and '.join(names)}, but only after= may read a parameter that has a range"


def _not_linear(timeout: str, names: Sequence[str], use: str) -> str:
    return f"the duration of {timeout} is not linear in {' and '.join(names)}: {use}"
