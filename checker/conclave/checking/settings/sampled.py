"""The answer where there is no formula: checks of single settings, with the sentences about them.

The sentences name only values that were checked. They never speak of an interval, since a verdict need not change
monotonically: a lease that is rounded, or a period that divides another, may be unsafe between two safe samples.
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from conclave.base.deadline import Cause
from conclave.base.errors import UsageError
from conclave.base.exact import exact, exact_text, with_rounded_times
from conclave.base.numerals import plural
from conclave.checking.settings.result import Bug, SafeSettings
from conclave.language.params import Parameter
from conclave.semantics.results.cutoffs import Cutoff, describe_cutoffs
from conclave.semantics.results.outage import a_leader
from conclave.semantics.results.verdict import BOUNDED_SIGN, VACUOUS_SIGN, Outcome

REJECTED = "rejected"


@dataclass(frozen=True)
class SampledSetting:
    """The result of ``command``, which checks one setting.

    label: what differs from the user's own setting, such as "lease=11999"; of that setting, all that varies.
    outcome: None if the model rejects the setting.
    reason: why it is rejected, unknown or vacuous.
    """

    setting: Mapping[str, float]
    label: str
    command: str
    outcome: Outcome | None
    reason: str = ""
    cause: Cause | None = None
    bounded_by: tuple[Cutoff, ...] = ()
    is_vacuous: bool = False

    @property
    def sign(self) -> str:
        if self.outcome is None:
            return REJECTED
        if self.is_vacuous:
            return VACUOUS_SIGN
        return BOUNDED_SIGN if self.bounded_by else self.outcome.sign

    @property
    def verdict(self) -> str:
        return REJECTED if self.outcome is None else self.outcome.value

    @property
    def qualifiers(self) -> list[str]:
        limits = [describe_cutoffs(self.bounded_by)] if self.bounded_by else []
        return [*limits, "but vacuously"] if self.is_vacuous else limits

    @property
    def words(self) -> str:
        return f"{self.verdict} {', '.join(self.qualifiers)}".rstrip()

    @property
    def fails(self) -> bool:
        return self.outcome in (Outcome.VIOLATED, Outcome.MODEL_ERROR)


@dataclass(frozen=True)
class SampledBug(Bug):
    """A single setting. ``label`` is that of its sample."""

    label: str

    @property
    def text(self) -> str:
        return f"{'model error ' if self.verdict.outcome is Outcome.MODEL_ERROR else ''}at {self.label}"


@dataclass(frozen=True)
class Side:
    """The samples of one parameter in one direction: from the user's own setting to the first other verdict."""

    parameter: str
    is_upward: bool
    samples: tuple[SampledSetting, ...]
    has_border: bool
    is_finished: bool

    @property
    def direction(self) -> str:
        return "up" if self.is_upward else "down"

    @property
    def shown(self) -> list[SampledSetting]:
        """The samples beside each change of the sign, and the last one that the model accepts."""
        shown = []
        last = next(sample for sample in reversed(self.samples) if sample.outcome is not None)
        for k, sample in enumerate(self.samples):
            neighbors = self.samples[max(k - 1, 0) : k + 2]
            if sample is last or any(other.sign != sample.sign for other in neighbors):
                shown.append(sample)
        return shown


@dataclass(frozen=True, repr=False)
class SampledSettings(SafeSettings):
    """What is known about single settings. It has no formula, and claims nothing about any other setting.

    samples: the user's own setting, and then those that differ from it in one parameter.
    sides: for each parameter, the way down and the way up, unless its range ends at its own value.
    """

    samples: tuple[SampledSetting, ...] = ()
    sides: tuple[Side, ...] = ()
    why_no_formula: str = ""
    own_failover: str = ""
    counted_leader: str = ""
    declared: Mapping[str, Parameter] = field(default_factory=dict, compare=False)

    @property
    def succeeds(self) -> bool:
        """Whether the user's own setting is safe, each bisection has ended, and none has met a model error."""
        is_safe = self.outcome_at() is Outcome.HOLDS and not self.is_untested
        return is_safe and self.cause is None and self.outcome is not Outcome.MODEL_ERROR

    @property
    def has_limits(self) -> bool:
        return any(sample.bounded_by for sample in (self.samples[0], *self._shown))

    def outcome_at(self, **values: float) -> Outcome:
        """Return the outcome of the sample at a setting, or else *unknown*. An omitted parameter has its own value."""
        if strangers := values.keys() - self.box.keys():
            raise UsageError(f"{min(strangers)} has no range; the sampled parameters are {', '.join(self.box)}")
        wanted = self._assignments({**self.own, **values})
        found = (sample.outcome for sample in self.samples if self._assignments(sample.setting) == wanted)
        return next(found, None) or Outcome.UNKNOWN

    def text_of(self, name: str, value: float) -> str:
        """Write a value as the command line takes it."""
        return value_text(self.declared[name], value)

    @property
    def headline(self) -> tuple[str, Outcome]:
        own = self.samples[0]
        return own.sign, own.outcome or Outcome.UNKNOWN

    def statement(self) -> list[str]:
        own = self.samples[0]
        outside = f" ({', '.join(self.moved)} moved into the box)" if self.moved else ""
        lines = [", ".join([f"{own.verdict} at {own.label}{outside}", *own.qualifiers])]
        if self.proviso:
            lines.append(f"that is {self.proviso}")
        if self.own_failover:
            lines.append(f"the longest time without {a_leader(self.counted_leader)} is then {self.own_failover}")
        return lines

    def details(self) -> dict[str, list[str]]:
        checked = sum(sample.outcome is not None for sample in self.samples[1:])
        ranges = (
            f"{name}={self.text_of(name, low)}..{self.text_of(name, high)}" for name, (low, high) in self.box.items()
        )
        extent = f"{plural(checked, 'other setting')} in {' '.join(ranges)}, each with one parameter changed"
        shown = [self.samples[0], *self._shown]
        return {
            "borders": [*self._border_lines()],
            "samples": [extent, "they say nothing about the values between them, or about two changes at once"],
            "limits": [*_grouped(shown[1:], lambda one: f"{one.sign} {one.words}" if one.bounded_by else "")],
            "vacuous": [*_grouped(shown, lambda one: one.reason if one.is_vacuous else "")],
            REJECTED: [*_grouped(shown, lambda one: one.reason if one.outcome is None else "")],
            "unknown": [*_grouped(shown, self._why_unknown), self.reason],
        }

    def remarks(self) -> dict[str, list[str]]:
        remarks = super().remarks()
        return remarks | {"note": [*remarks["note"], f"no formula: {self.why_no_formula}"]}

    def _why_unknown(self, sample: SampledSetting) -> str:
        return sample.reason if sample.outcome is Outcome.UNKNOWN and sample.reason != self.reason else ""

    @property
    def _shown(self) -> list[SampledSetting]:
        return [sample for side in self.sides for sample in side.shown if sample is not side.samples[0]]

    def _assignments(self, setting: Mapping[str, float]) -> list[str]:
        return [self.text_of(name, setting[name]) for name in self.box]

    def _border_lines(self) -> Iterator[str]:
        for name in self.box:
            sides = sorted((side for side in self.sides if side.parameter == name), key=lambda one: not one.has_border)
            if any(side.samples[1:] for side in sides):
                yield f"{name}: {'; '.join(map(self._side_text, sides))}"
            else:
                yield f"{name}: no other value is checked"

    def _side_text(self, side: Side) -> str:
        name = side.parameter
        if len(side.samples) == 1:
            return f"no {'higher' if side.is_upward else 'lower'} value is checked"
        texts = with_rounded_times(*(self.text_of(name, sample.setting[name]) for sample in side.shown))
        values = [(sample.sign, text) for sample, text in zip(side.shown, texts, strict=True)]
        if len(values) == 1:
            text = f"{values[0][0]} at each sample {side.direction} to {values[0][1]}"
        else:
            text = ", ".join(f"{sign} at {value}" for sign, value in values)
        return text if side.is_finished else f"{text} (unfinished)"

    def __repr__(self) -> str:
        first = f"{self.headline[0]} {', '.join(self.properties)} {self.statement()[0]}"
        return "\n  ".join([f"{self.title}, by samples", first, *self._border_lines()])


def value_text(parameter: Parameter, value: float) -> str:
    return parameter.show(value) if parameter.is_rate else exact_text(exact(value))


def _grouped(samples: Sequence[SampledSetting], remark_on: Callable[[SampledSetting], str]) -> Iterator[str]:
    """Yield each remark once, after the samples that it is about."""
    labels: dict[str, list[str]] = {}
    for sample in samples:
        if remark := remark_on(sample):
            labels.setdefault(remark, []).append(sample.label)
    return (f"{', '.join(group)}: {remark}" for remark, group in labels.items())
