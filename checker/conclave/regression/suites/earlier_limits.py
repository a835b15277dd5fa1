"""Reads the limits of earlier versions. These stored fewer kinds, and 0.7.0 stored the words of its reports."""

import ast
import hashlib
import re
from collections.abc import Collection, Iterator
from contextlib import suppress

from conclave.language.classes.bytecode import is_user_class
from conclave.language.model import Model
from conclave.regression.suites.bound_definitions import BoundFinder, assigned
from conclave.regression.suites.limits import as_assumption
from conclave.regression.suites.renaming import Renaming
from conclave.regression.suites.suite import Configuration
from conclave.semantics.frontend.source import FunctionSource
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.results.assumptions import Assumption, AssumptionKind
from conclave.semantics.results.limits import Limit, LimitKind
from conclave.semantics.results.verdict import Verdict

_MAX_LENGTH = 40
"""Longer definitions were recorded as a digest."""

_NEW_IN_0_10 = (
    AssumptionKind.ENVIRONMENT,
    AssumptionKind.FAIR_CHOICES,
    AssumptionKind.NO_DRIFT,
    AssumptionKind.OBSERVES,
    AssumptionKind.REACHABLE,
    AssumptionKind.UNTIED_OUTAGES,
)

_FORMS = {
    r"runs without a model error": LimitKind.MODEL_ERRORS.value,
    r"runs without a model error, with .*": LimitKind.OPEN_SIZE.value,
    r"runs without a full link( or queue)?": LimitKind.CAPACITY.value,
    r"runs without a duplicate on a full link": LimitKind.DUPLICATES.value,
    r"last_tick": LimitKind.LAST_TICK.value,
    r"(.+) is at most (\d+) ahead of the lowest": rf"{LimitKind.SPREAD.value} \1 \2",
}


def was_compared(assumption: Assumption, configuration: Configuration, recorded: Collection[str]) -> bool:
    """Return whether the version that recorded a configuration would have noticed that an assumption is new."""
    if assumption.kind in _NEW_IN_0_10 and configuration.may_predate("0.10.0"):
        return False
    if assumption.kind is AssumptionKind.STRONG_FAIRNESS:
        return configuration.is_recorded and not configuration.may_predate("0.16.0")
    if configuration.is_recorded and not configuration.may_predate("0.9.0"):
        return True
    if assumption.kind is AssumptionKind.ALMOST_SURE:
        return bool(configuration.properties)
    if configuration.limits is None:
        return False
    if assumption.kind is AssumptionKind.EARLY_TIMEOUTS:
        return bool(assumption.condition)
    if assumption.kind is AssumptionKind.TIES_STOP:  # one limit stood for both ties and early timeouts
        return not any(form.startswith(LimitKind.TIMING.value) for form in recorded)
    return isinstance(assumption.kind, LimitKind)


def in_present_form(recorded: Collection[str], verdict: Verdict, model: Model, renaming: Renaming) -> list[str]:
    """Translate the limits of 0.7.0. A bound counts as recorded if that version would write it so, or if renamed."""
    bounds = [limit for limit in verdict.limits if limit.kind is LimitKind.WITHIN]
    same = [limit for limit in bounds if _has_earlier_form(model, limit.text, recorded)]
    same += _renamed_bounds(bounds, recorded, model, renaming)
    return [*map(_present_form, recorded), *(as_assumption(limit, model).stored for limit in same)]


def _renamed_bounds(
    bounds: list[Limit], recorded: Collection[str], model: Model, renaming: Renaming
) -> Iterator[Limit]:
    """Yield the bounds that are recorded under other names. A recorded number accounts for only one chosen bound."""
    forms = [form for form in recorded if form.startswith("within ")]
    for limit in bounds:
        finder = BoundFinder(model)
        form = next((form for form in forms if finder.is_recorded_as(limit.text, form, renaming)), None)
        if form is not None:
            yield limit
            if finder.is_chosen(limit.text):
                forms.remove(form)


def _present_form(text: str) -> str:
    """Translate any limit but a ``within``."""
    for pattern, form in _FORMS.items():
        if match := re.fullmatch(pattern, text):
            return match.expand(form)
    return text


def _has_earlier_form(model: Model, condition: str, recorded: Collection[str]) -> bool:
    if not any(re.match(rf"{re.escape(condition)}($|, where |, with definitions )", form) for form in recorded):
        return False
    # The definitions of actors, programs and shipped models are Conclave's own, and each version words them anew.
    is_authors = Traits.of(model).has_editable_rules and is_user_class(type(model))
    return not is_authors or _earlier_form(model, condition) in recorded


def _earlier_form(model: Model, condition: str) -> str:
    """Such as "x < TOP, where TOP = 40"."""
    text = "; ".join(sorted(set(_Definitions(model).of_bound(condition))))
    if len(text) > _MAX_LENGTH or "\n" in text:
        return f"{condition}, with definitions {hashlib.sha256(text.encode()).hexdigest()[:8]}"
    return f"{condition}, where {text}" if text else condition


class _Definitions:
    """The constants, local names and helpers that were recorded with a bound."""

    def __init__(self, model: Model) -> None:
        self._model = model
        self._finder = BoundFinder(model)
        self._shown = self._finder.shown
        self._visited: set[ast.AST] = set()

    def of_bound(self, text: str) -> Iterator[str]:
        for source, call in self._finder.bounds(text):
            # The text has the values of these parameters.
            nodes = [node for node in ast.walk(call.args[0]) if getattr(node, "attr", "") not in self._shown]
            for node in nodes:
                yield from self._of_name(source, node)

    def _of_code(self, source: FunctionSource, code: ast.AST) -> Iterator[str]:
        if code in self._visited:
            return
        self._visited.add(code)
        if not isinstance(code, ast.Name):
            yield ast.unparse(code)
        for node in ast.walk(code):
            yield from self._of_name(source, node)

    def _of_name(self, source: FunctionSource, node: ast.AST) -> Iterator[str]:
        match node:
            case ast.Attribute(ast.Name("self"), name) if name not in self._model.variables:
                yield from self._of_value(name, self._shown.get(name, getattr(type(self._model), name, None)))
            case ast.Attribute(ast.Name(owner), name) if owner not in source.local_names:
                with suppress(KeyError):
                    yield from self._of_value(name, getattr(source.outer(owner), name, None))
            case ast.Name(name) if name not in source.local_names:
                with suppress(KeyError):
                    yield from self._of_value(name, source.outer(name))
            case ast.Name(name) if name != "self":
                yield from self._of_local(source, name)

    def _of_value(self, name: str, value: object) -> Iterator[str]:
        if isinstance(value, int | float | str | tuple | list | dict | range):
            yield f"{name} = {value}"
        for source in (source for source in self._finder.sources if source.function.__name__ == name):
            for statement in source.body[source.function.__doc__ is not None :]:
                yield from self._of_code(source, statement)

    def _of_local(self, source: FunctionSource, name: str) -> Iterator[str]:
        for node in source.nodes:
            if isinstance(node, ast.Assign | ast.AnnAssign | ast.AugAssign) and name in assigned(node):
                yield from self._of_code(source, node)
        for caller, argument in self._finder.arguments(source, name):
            yield from self._of_code(caller, argument)
