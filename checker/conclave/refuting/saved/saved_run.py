"""A counterexample as JSON. It names rules and values as reports show them, so it outlives changes of the model."""

import json
import os
import re
from dataclasses import asdict, dataclass, field, replace
from pathlib import Path
from typing import Any, NamedTuple

from conclave.base.errors import UsageError
from conclave.base.exact import exact_text, with_rounded_times
from conclave.base.version import VERSION, is_version
from conclave.language.data.counters import has_absolute_counters
from conclave.language.data.types import MapType, Plain, Type
from conclave.language.model import Model, Rule
from conclave.language.parameter_text import parse_parameters, shown_parameters
from conclave.language.rules import Pace
from conclave.language.steps import Step
from conclave.language.stored_parameters import stored_parameters
from conclave.language.tables import NumberedType
from conclave.language.timeouts.stretching import fixed_rates
from conclave.language.timeouts.timing import timing_of
from conclave.language.timeouts.waits import has_waits, is_wait, ticks_of
from conclave.language.timers import START_OF_RUN, has_instants
from conclave.loading.corrections import former_defaults
from conclave.loading.versions.paths import relocated
from conclave.refuting.saved.revisions import with_commits
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.results.verdict import Outcome, Run, Verdict
from conclave.semantics.traces.absolute_counters import with_absolute_counters
from conclave.semantics.traces.replayer import Replayer

_FORMAT = "conclave run 1"
TIME = "time"
"""The argument with the length of a wait or a drift, in the author's unit."""
_RATE = re.compile(r"[1-9][0-9]{0,17}(/[1-9][0-9]{0,17})?")
_MODEL_FILE = re.compile(r"\.py(:[^/]*)?$")


class SavedStep(NamedTuple):
    """An argument is its text. Only the choices of an actor and a count of ticks are numbers."""

    rule: str
    arguments: dict[str, str | int]

    def __str__(self) -> str:
        texts = {name: value for name, value in self.arguments.items() if isinstance(value, str)}
        if TIME in texts:
            (texts[TIME],) = with_rounded_times(texts[TIME])
        shown = (f"{name}={text}" for name, text in texts.items())
        return f"{self.rule}({', '.join(shown)})"


@dataclass(frozen=True)
class SavedRun:
    """``beyond`` is the bound that the run passes, if any. For ``setup``, see ``Replayer.replay_setup``."""

    model: str
    parameters: dict[str, str]
    property: str
    beyond: str
    setup: dict[str, Any]
    initial: dict[str, Any]
    loop_start: int | None
    steps: list[SavedStep]
    clock_rates: dict[str, str] = field(default_factory=dict)
    """With a ``drift_rate``, the rate of each clock as a fraction."""
    saved_with: str = VERSION
    """The version of Conclave. Those before 0.16.0 wrote none."""
    revisions: dict[str, str] = field(default_factory=dict)
    """For each commit in ``model``, what the user has called it, such as ``HEAD``."""

    def parameters_for(self, cls: type[Model]) -> dict[str, str]:
        """Leave out those that the model has lost since the run was saved, and add the defaults that it has lost."""
        parameters = stored_parameters(cls, self.parameters)
        texts = {name: text for name, text in parameters.items() if name in cls.declared_parameters}
        former = former_defaults(cls, texts, self.saved_with)
        return texts | {name: exact_text(value) for name, value in former.items()}

    def text(self, folder: Path | None = None) -> str:
        """Return the content of a file, with a line for each step. The model's path becomes relative to ``folder``."""
        fields = {"format": _FORMAT, **asdict(self)}
        if folder is not None:
            fields["model"] = relocated(self.model, lambda path: os.path.relpath(path, folder))
        for optional in ("clock_rates", "revisions"):
            if not fields[optional]:
                del fields[optional]
        steps = ",\n".join(f"    {json.dumps(step)}" for step in fields.pop("steps"))
        head = "".join(f'  "{key}": {json.dumps(value)},\n' for key, value in fields.items())
        return f'{{\n{head}  "steps": [\n{steps}\n  ]\n}}\n'


def is_model_file(name: str) -> bool:
    return _MODEL_FILE.search(name) is not None


def has_counterexample(verdict: Verdict) -> bool:
    return verdict.trace is not None and verdict.outcome in (Outcome.VIOLATED, Outcome.MODEL_ERROR)


def save(result: Run, verdict: Verdict) -> SavedRun:
    trace = verdict.trace
    assert trace is not None
    if not has_absolute_counters(trace.model):
        trace = with_absolute_counters(trace)
    model = trace.model

    # A default is named, too, if the model's ``where`` would replace it.
    names = [*shown_parameters(model), *parse_parameters(type(model), [])]
    parameters = {name: model.declared_parameters[name].show(model.parameters[name]) for name in names}
    initial = {
        name: value_text(typ, value)
        for (name, typ), value in zip(model.variables.items(), trace.initial, strict=True)
        if model.initial_values[name].count > 1 or (Traits.of(model).has_editable_rules and name not in model.networks)
    }
    if has_instants(model):
        from conclave.language.instants import clock_variables

        initial = {name: text for name, text in initial.items() if name not in (START_OF_RUN, *clock_variables(model))}
    model_name, revisions = with_commits(result.name)
    return SavedRun(
        model=model_name,
        parameters=parameters,
        property=verdict.property,
        beyond=verdict.beyond,
        setup=Replayer.of(model).replay_setup(),
        initial=initial,
        loop_start=trace.loop_start,
        steps=[saved_step(model, step.rule, step.step) for step in trace],
        clock_rates={name: str(rate) for name, rate in fixed_rates(model).items()},
        revisions=revisions,
    )


def value_text(typ: Type, value: Plain) -> Any:
    """Return the text of a value; for a map, which has too many values to try, a list of those of its elements."""
    if isinstance(typ, MapType):
        return [value_text(typ.element_type, element) for element in value]
    return typ.show(value)


def saved_step(model: Model, rule: Rule, step: Step) -> SavedStep:
    arguments: dict[str, str | int] = {}
    for argument in () if is_wait(step) else step.arguments:
        is_count = rule.timing is Pace.TICK and isinstance(argument.type, NumberedType)
        is_number = is_count or not argument.is_shown
        arguments[argument.name] = int(argument.value) if is_number else argument.type.show(argument.value)
    if rule.timing is Pace.TICK and has_waits(model):
        arguments[TIME] = exact_text(ticks_of(step) * timing_of(model).resolution)
    return SavedStep(step.rule, arguments)


def read_saved_run(path: Path) -> SavedRun:
    """Raise ``UsageError`` if the file is unreadable or has something else in it."""
    remedy = "conclave run MODEL --save FILE.json writes one"
    try:
        saved = parse_saved_run(json.loads(path.read_bytes()))
    except OSError as problem:
        raise UsageError(f"the saved run {path} cannot be read: {problem.strerror}; {remedy}") from None
    except (ValueError, RecursionError) as problem:
        raise UsageError(f"{path} is not a saved run ({problem}); {remedy}") from None
    return replace(saved, model=relocated(saved.model, lambda file: os.path.normpath(path.parent / file)))


def parse_saved_run(data: Any) -> SavedRun:
    """Raise ``ValueError`` if the JSON value is something else."""
    if not isinstance(data, dict) or data.get("format") != _FORMAT:
        raise ValueError(f'its "format" is not "{_FORMAT}"')
    kinds = {"model": str, "parameters": dict, "property": str, "beyond": str, "setup": dict, "initial": dict}
    for key, kind in {**kinds, "steps": list}.items():
        if not isinstance(data.get(key), kind):
            raise ValueError(f'"{key}" is missing or invalid')

    steps = []
    for number, step in enumerate(data["steps"], 1):
        match step:
            case [str(rule), dict(arguments)] if all(isinstance(value, str | int) for value in arguments.values()):
                steps.append(SavedStep(rule, arguments))
            case _:
                raise ValueError(f"step {number} is not a rule with arguments")

    start = data.get("loop_start")
    if start is not None and not (isinstance(start, int) and 0 <= start <= len(steps)):
        raise ValueError('"loop_start" is not the number of a step')
    rates = data.get("clock_rates", {})
    if not isinstance(rates, dict) or not all(_RATE.fullmatch(str(rate)) for rate in rates.values()):
        raise ValueError('"clock_rates" does not give each clock a fraction, such as "99/100"')
    version = data.get("saved_with", "")
    if "saved_with" in data and not is_version(version):
        raise ValueError('"saved_with" is not a version of Conclave')
    revisions = data.get("revisions", {})
    if not isinstance(revisions, dict) or not all(_is_revision(name) for name in revisions.values()):
        raise ValueError('"revisions" does not give each commit a name, such as "HEAD"')
    fields = {key: data[key] for key in kinds}
    return SavedRun(**fields, loop_start=start, steps=steps, clock_rates=rates, saved_with=version, revisions=revisions)


def _is_revision(name: object) -> bool:
    return isinstance(name, str) and name.isprintable()
