"""Changed copies of a model, and small searches of those with fewer faults."""

import linecache
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass
from types import FunctionType
from typing import Any

from conclave.base.deadline import Deadline, GaveUp, interruptible
from conclave.base.errors import ConclaveError
from conclave.base.stack import call_on_large_stack
from conclave.checking.run_engine import dispatch
from conclave.engines.counterexamples.confirm import strongly_fair
from conclave.language.classes.marks import RULE_MARK, put_mark
from conclave.language.data.lifted_bounds import LEAST_SPREAD
from conclave.language.data.sizes import resized
from conclave.language.election import with_probability_1
from conclave.language.model import Model
from conclave.language.rules import RuleMark
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.memory_limit import default_memory
from conclave.semantics.requests.request import Request
from conclave.semantics.requests.simulation_options import RUNS
from conclave.semantics.results.engine_names import EXPLORER, SIMULATE
from conclave.semantics.results.verdict import Verdict
from conclave.semantics.traces.trace_text import join_with_and

_MAX_SEARCHES = 8
_MAX_STATES = 200_000
_MAX_STATES_OF_ACTORS = 5_000
_MEMORY = 256 << 20
_RUNS = 1_000
_MAX_SECONDS = 30.0
"""The counts above bound the work. This limit is for actors with slow steps, and for models that compile slowly."""


@dataclass(frozen=True)
class Variant:
    """Changes to a model: other fault budgets, the rules that it lacks, and those that are strongly fair.

    marks: other decorators for some of its methods.
    definition: one more line of its class.
    spread: the least spread of its counters.
    """

    budgets: tuple[tuple[str, int], ...] = ()
    removed: tuple[str, ...] = ()
    strong: tuple[str, ...] = ()
    marks: tuple[tuple[str, RuleMark], ...] = ()
    definition: str = ""
    spread: int = 0

    def bind(self, model: Model) -> Model:
        cls: Any = type(model)
        if self.marks or self.definition:
            members = {name: _marked_copy(getattr(cls, name), mark) for name, mark in self.marks}
            cls = type(cls)(cls.__name__, (cls,), {"__module__": cls.__module__, **members, **self._defined()})
        if self.removed or self.strong:  # in a subclass, since a search binds the model again for larger sizes
            cls = self._with_changed_rules(cls)
        changed: Model = cls(**{**model.parameters, **dict(self.budgets)})
        return resized(changed, {LEAST_SPREAD: self.spread}) if self.spread else changed

    def _defined(self) -> dict[str, Any]:
        file = f"<{self.definition}>"
        linecache.cache[file] = (0, None, [f"{self.definition}\n"], file)  # the compiler reads the source
        members: dict[str, Any] = {}
        names = {"__name__": file, "with_probability_1": with_probability_1}
        exec(compile(self.definition, file, "exec"), names, members)
        return members

    def _with_changed_rules(self, base: Any) -> Any:
        def instantiate(cls: type, /, **parameters: Any) -> Model:
            model: Model = type.__call__(cls, **parameters)
            kept = (rule for rule in model.rules if rule.name not in self.removed)
            vars(model)["rules"] = tuple(strongly_fair(rule) if rule.name in self.strong else rule for rule in kept)
            return model

        metaclass = type("WithChangedRules", (type(base),), {"__call__": instantiate})  # A model may have no __init__.
        return metaclass(base.__name__, (base,), {"__module__": base.__module__})

    def describe_faults(self) -> str:
        """Return text such as ``with crashes=0``."""
        parts = []
        if self.budgets:
            parts.append("with " + " ".join(f"{name}={value}" for name, value in self.budgets))
        if self.removed:
            parts.append(f"without {join_with_and(self.removed)}")
        return " and ".join(parts)


def _marked_copy(method: FunctionType, mark: RuleMark) -> FunctionType:
    copy = FunctionType(method.__code__, method.__globals__, None, method.__defaults__, method.__closure__)
    return put_mark(copy, RULE_MARK, mark)


class VariantSearch:
    """Searches each variant once, for all of the named properties, in at most ``seconds`` altogether."""

    def __init__(self, model: Model, names: Sequence[str], seconds: float) -> None:
        self.model = model
        self.deadline = Deadline(min(seconds, _MAX_SECONDS))
        self._names = names
        self._is_compiled = Traits.of(model).has_compiled_steps
        self._is_large = False
        self._results: dict[tuple[Variant, str], Sequence[Verdict]] = {}

    def verdict(self, variant: Variant, name: str, is_smallest: bool = False) -> Verdict | None:
        """Once a variant has had too many states, all but the smallest get random runs alone."""
        if is_smallest or not self._is_large or (variant, EXPLORER) in self._results:
            found = self._ask(variant, EXPLORER, name)
            if found is None or found.is_final:
                return found
            self._is_large = True
        return self._ask(variant, SIMULATE, name) if self._is_compiled else None

    def _ask(self, variant: Variant, engine: str, name: str) -> Verdict | None:
        key = variant, engine
        has_time = self.deadline.remaining != 0 and not self.deadline.is_interrupted
        if key not in self._results and len(self._results) < _MAX_SEARCHES and has_time:
            self._results[key] = self._search(variant, engine)
        return next((verdict for verdict in self._results.get(key, ()) if verdict.property == name), None)

    def _search(self, variant: Variant, engine: str) -> Sequence[Verdict]:
        with suppress(ConclaveError, GaveUp), interruptible(self.deadline):  # a model need not accept the variant
            request = Request(
                variant.bind(self.model),
                properties=self._names,
                memory=min(default_memory(), _MEMORY),
                deadline=self.deadline,
                threads=1,
                options={RUNS.name: _RUNS} if engine == SIMULATE else {},
                is_bounded=True,
                max_states=_MAX_STATES if self._is_compiled else _MAX_STATES_OF_ACTORS,
            )
            result = call_on_large_stack(lambda: dispatch(request, engine))
            self.deadline.is_interrupted |= result.interrupted and self.deadline.remaining != 0
            return result.verdicts
        return ()
