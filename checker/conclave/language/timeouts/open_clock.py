"""The clock of an *open copy*: a control copy in which some parameters are open times (``base/open_time.py``).

Where another clock has a number of ticks, this one has a *code*: an index into its table of forms. The steps of a
control copy only keep durations, and test them for equality and for 0, so they work with codes, too. Only ties would
compare them. This clock has none, so every expiry counts.
"""

from collections.abc import Sequence
from dataclasses import dataclass, field
from fractions import Fraction
from functools import partial
from typing import Any

from conclave.base.open_time import LinearForm, NeedsValue, OpenBox, OpenTime, difference
from conclave.language.classes.bound_rules import Rule
from conclave.language.classes.marks import mark_value
from conclave.language.data.sizes import INITIAL_SIZE
from conclave.language.timeouts.clock import Timeout
from conclave.language.timeouts.clock_binding import (
    Durations,
    add_timer,
    add_variables,
    complete_clock,
    durations_of,
    longest_own_times,
    timed_rules,
)
from conclave.language.timeouts.durations import Duration, parse_duration
from conclave.language.timeouts.parameters import LATENCY, LONGEST_STALL
from conclave.language.timeouts.timing import Clock

_MAX_CODE = 4095


@dataclass(eq=False, kw_only=True)
class OpenClock(Clock):
    box: OpenBox
    codes: dict[LinearForm, int]
    """The forms, in the order of their codes. The first two are 0 and 1, as in a timeout without ``after=``."""
    varying: set[Duration] = field(default_factory=set)
    """The durations that depend on the state. The compiler adds them."""
    default_stall: LinearForm | None = None
    """The sum of all timeouts, if ``longest_stall`` is not given."""

    is_open = True

    @property
    def forms(self) -> list[LinearForm]:
        return list(self.codes)

    def limit_in_ticks(self, time: Any) -> int:
        return self.code_of(self.box.form_of(time))

    def code_of(self, form: LinearForm) -> int:
        code = self.codes.setdefault(form, len(self.codes))
        if code > _MAX_CODE:
            raise NeedsValue(self.box.names_in(form), f"it has more than {_MAX_CODE} forms")
        return code

    def parse(self, value: Any) -> Duration:
        """Return the codes of what ``after=`` gives. Raise ``ModelMistake`` if no setting makes it a duration."""
        ends: Sequence[Any] = value if isinstance(value, tuple | list) else (value, value)
        if any(isinstance(end, OpenTime) for end in ends):
            parse_duration([0 for _ in ends])
            for end in ends:
                parse_duration(0 if isinstance(end, OpenTime) else end)
        else:
            ends = parse_duration(value)
        return Duration(*map(self.limit_in_ticks, ends))

    def conditions_of(self, duration: Duration) -> tuple[LinearForm, LinearForm]:
        """Return the forms that are at least 0 where a duration is neither negative nor reversed."""
        forms = self.forms
        return forms[duration.shortest], difference(forms[duration.longest], forms[duration.shortest])


def build_open_clock(model: Any, rules: Sequence[Rule], box: OpenBox) -> OpenClock:
    """Raise ``NeedsValue`` for a duration that is not linear."""
    clock = OpenClock(box=box, codes={box.form_of(0): 0, box.form_of(1): 1})
    durations = {}
    waits = {name: box.form_of(time) for name, time in longest_own_times(model).items()}
    for rule in timed_rules(model, rules):
        with box.computing_duration(rule.name, rule.position):
            durations[rule.name] = durations_of(model, rule, range(INITIAL_SIZE), parse=clock.parse)
        codes = {longest for possible in durations[rule.name].values() for _, longest in possible.durations}
        waits[rule.name] = _upper_bound(box, [clock.forms[code] for code in sorted(codes)])
    clock.waits = {name: clock.code_of(form) for name, form in waits.items()}

    stall = box.form_of(model.parameters[LONGEST_STALL])
    if not any(stall):
        total = tuple(sum(parts, Fraction(0)) for parts in zip(*waits.values(), strict=True))
        stall = clock.default_stall = total if any(total) else box.form_of(1)
    clock.longest_stall = clock.code_of(stall)
    clock.latency = clock.limit_in_ticks(model.parameters[LATENCY])
    complete_clock(clock, model, rules, partial(_add_timeout, clock, model, durations))
    return clock


def _upper_bound(box: OpenBox, forms: Sequence[LinearForm]) -> LinearForm:
    """Return the form that is the greatest in the whole box, or else one that is at least as great as each."""
    for form in forms:
        if all(box.extremes(difference(form, other))[0] >= 0 for other in forms):
            return form
    return tuple(map(max, zip(box.form_of(0), *forms, strict=True)))


def _add_timeout(clock: OpenClock, model: Any, durations: dict[str, Durations], rule: Rule) -> None:
    by_keys = durations[rule.name]
    reads_state = any(possible.reads_state for possible in by_keys.values())
    function = mark_value(type(model), rule.name).after if reads_state else None
    timeout = Timeout(rule, _MAX_CODE, function)
    add_variables(clock, model, timeout)
    for keys, possible in by_keys.items():
        add_timer(clock, model, timeout, keys, None if reads_state else min(possible.durations))
