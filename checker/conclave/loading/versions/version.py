"""What the mix of versions asks of one model class, which is loaded as it is alone."""

import inspect
from dataclasses import dataclass
from functools import cached_property, partial
from types import FunctionType
from typing import Any

from conclave.base.errors import ModelMistake, Position
from conclave.language.classes.binding import resolved
from conclave.language.classes.bound_rules import Rule, bound_rules
from conclave.language.classes.bytecode import is_environment_class
from conclave.language.classes.marks import describe_mark, mark_value
from conclave.language.classes.overriding import member_position
from conclave.language.data.domains import Domain
from conclave.language.data.types import IntType
from conclave.language.diagnostics.source_positions import class_position
from conclave.language.election import Election
from conclave.language.faults.fault_bounds import budget_parameter
from conclave.language.params import Parameter
from conclave.language.party import Parties
from conclave.language.rules import RuleKind


@dataclass(frozen=True)
class Version:
    """release: its name in runs, such as "old"."""

    model: type[Election]
    release: str

    @cached_property
    def classes(self) -> list[type]:
        """Those that its authors have written, the bases first."""
        return [base for base in reversed(self.model.__mro__[:-1]) if not is_environment_class(base)]

    @cached_property
    def members(self) -> dict[str, Any]:
        return {name: member for base in self.classes for name, member in vars(base).items()}

    @property
    def files(self) -> set[str]:
        functions = (member for base in self.classes for member in vars(base).values())
        return {function.__code__.co_filename for function in functions if isinstance(function, FunctionType)}

    def is_of_environment(self, name: str) -> bool:
        """Return whether a name is Conclave's, whether or not the version defines it anew, unless as a rule."""
        if any(describe_mark(vars(base).get(name)) for base in self.classes):
            return False
        parameter = self.model.declared_parameters.get(name)
        is_gained = parameter is not None and parameter.is_built_in
        return is_gained or any(name in vars(base) for base in self.model.__mro__ if base not in self.classes)

    def declares(self, name: str) -> bool:
        """Return whether a name is that of one of its variables or parties."""
        is_state = name in self.model.declared_variables or name in self.model.declared_parties
        return is_state and isinstance(self.members.get(name), Domain | Parties)

    @cached_property
    def parameters(self) -> list[str]:
        """Its own, of which each version has a value."""
        names = (name for name, member in self.members.items() if isinstance(member, Parameter))
        return [name for name in names if not self.is_of_environment(name)]

    def bound_rules(self, model: Any) -> dict[str, Rule]:
        """Bind the rules that the version defines, for an instance of its class."""
        names = tuple(name for name in self.model.rule_names if not self.is_of_environment(name))
        rules = bound_rules(type(model), names, model.networks, partial(resolved, model), model)
        return {rule.name: rule for rule in rules if rule.function is not None}

    @cached_property
    def rules(self) -> dict[str, Rule]:
        """Those rules with the default parameters, which do not change their kinds or their signatures."""
        return self.bound_rules(self.model())

    def is_fault(self, name: str) -> bool:
        return name in self.rules and self.rules[name].kind is RuleKind.FAULT

    def may_share(self, name: str) -> bool:
        """Return whether a rule is one in all versions: a fault has one budget, and the environment names its steps."""
        if name not in self.rules:
            return False
        overrides = any(describe_mark(vars(base).get(name)) for base in self.model.__mro__ if base not in self.classes)
        return self.is_fault(name) or (overrides and not mark_value(self.model, name).is_timeout)

    @cached_property
    def budgets(self) -> dict[str, str]:
        """For each of its faults that a parameter limits, the name of that."""
        declared = self.model.declared_parameters
        return {name: one for name in filter(self.is_fault, self.rules) if (one := budget_parameter(name, declared))}

    def subject(self, name: str) -> int | None:
        """Return which argument of a rule is the node or the party whose step it is."""
        rule = self.rules[name]
        if rule.network is not None or rule.subject is None:
            return rule.subject
        return rule.subject if isinstance(rule.parameters[rule.subject].type, IntType) else None

    def function(self, name: str) -> FunctionType:
        function: FunctionType = inspect.getattr_static(self.model, name)
        return function

    def position(self, name: str | None = None) -> Position | None:
        """Return where the version defines a name, or else its class."""
        owner = next((base for base in reversed(self.classes) if name in vars(base)), None)
        return class_position(self.model) if owner is None or name is None else member_position(owner, name)


def conflict(problem: str, remedy: str, name: str | None, earlier: Version, later: Version) -> ModelMistake:
    """Return the refusal to mix two versions, with the place of a name in each."""
    places = f"{earlier.position(name)} in the {earlier.release} version, and {later.position(name)}"
    return ModelMistake(f"the versions cannot run together: {problem} ({places} in the {later.release} one)", remedy)
