"""Changed copies of a model: with fewer faults, to shrink a counterexample, or with an edit, to try a piece of advice.

A changed model is a subclass that is made at run time. Changing the instance would be simpler, but a search
instantiates the class again whenever it needs larger sizes, and would then silently check the original.
"""

import linecache
from dataclasses import dataclass
from types import FunctionType
from typing import Any

from conclave.language.classes.marks import RULE_MARK, put_mark
from conclave.language.model import Model
from conclave.language.rules import RuleMark
from conclave.semantics.traces.trace_text import join_with_and


@dataclass(frozen=True)
class Change:
    """Changes to a model.

    budgets: other values of parameters, mostly the numbers of faults.
    removed: the rules that it lacks.
    marks: other decorators for some of its methods.
    definition: one more line of its class.
    """

    budgets: tuple[tuple[str, int], ...] = ()
    removed: tuple[str, ...] = ()
    marks: tuple[tuple[str, RuleMark], ...] = ()
    definition: str = ""

    def bind(self, model: Model) -> Model:
        cls: Any = type(model)
        if self.marks or self.definition:
            cls = self._with_changed_members(cls)
        if self.removed:
            cls = self._with_changed_rules(cls)
        changed: Model = cls(**{**model.parameters, **dict(self.budgets)})
        return changed

    def _with_changed_members(self, base: Any) -> Any:
        members = {name: _marked_copy(getattr(base, name), mark) for name, mark in self.marks}
        return _subclass(base, type(base), {**members, **self._defined()})

    def _defined(self) -> dict[str, Any]:
        """Execute ``definition``, and return what it defines."""
        file = f"<{self.definition}>"
        linecache.cache[file] = (0, None, [f"{self.definition}\n"], file)  # the compiler reads the source
        members: dict[str, Any] = {}
        exec(compile(self.definition, file, "exec"), {"__name__": file}, members)
        return members

    def _with_changed_rules(self, base: Any) -> Any:
        """Rules exist only in an instance, and a model must not define ``__init__``. So a metaclass changes them."""

        def instantiate(cls: type, /, **parameters: Any) -> Model:
            model: Model = type.__call__(cls, **parameters)
            vars(model)["rules"] = tuple(rule for rule in model.rules if rule.name not in self.removed)
            return model

        metaclass = type("WithChangedRules", (type(base),), {"__call__": instantiate})
        return _subclass(base, metaclass, {})

    def describe_faults(self) -> str:
        """Return text such as ``with crashes=0``."""
        parts = []
        if self.budgets:
            parts.append("with " + " ".join(f"{name}={value}" for name, value in self.budgets))
        if self.removed:
            parts.append(f"without {join_with_and(self.removed)}")
        return " and ".join(parts)


def _subclass(base: type, metaclass: Any, members: dict[str, Any]) -> Any:
    """The subclass keeps the name and the module, by which reports and hints tell whose model it is."""
    return metaclass(base.__name__, (base,), {"__module__": base.__module__, **members})


def _marked_copy(method: FunctionType, mark: RuleMark) -> FunctionType:
    copy = FunctionType(method.__code__, method.__globals__, None, method.__defaults__, method.__closure__)
    return put_mark(copy, RULE_MARK, mark)
