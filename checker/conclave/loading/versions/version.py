"""What the merge of versions asks of one model class."""

import inspect
import sys
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from functools import cached_property
from types import FunctionType, ModuleType
from typing import Any

from conclave.base.errors import ModelMistake, Position
from conclave.language.classes.bound_rules import Expiry, Rule
from conclave.language.classes.bytecode import is_environment_class
from conclave.language.classes.marks import describe_mark
from conclave.language.classes.overriding import member_position
from conclave.language.data.domains import Domain
from conclave.language.diagnostics.source_positions import class_position
from conclave.language.election import Election
from conclave.language.model import Model
from conclave.language.params import Parameter
from conclave.language.party import Parties
from conclave.language.rules import Pace


@dataclass(frozen=True)
class Version:
    """release: its name in runs, such as "old". shown_file: turns the path of a file into the one that a user knows."""

    model: type[Election]
    release: str
    shown_file: Callable[[str], str] = str

    @cached_property
    def classes(self) -> list[type]:
        """Those that its authors have written, the bases first."""
        return [base for base in reversed(self.model.__mro__[:-1]) if not is_environment_class(base)]

    @cached_property
    def modules(self) -> list[ModuleType]:
        return list(dict.fromkeys(sys.modules[base.__module__] for base in self.classes))

    @cached_property
    def members(self) -> dict[str, Any]:
        """What these classes define, without the lemmas that a proof has added from another file."""
        members = {name: member for base in self.classes for name, member in vars(base).items()}
        return {name: member for name, member in members.items() if not self._is_added(member)}

    def _is_added(self, member: object) -> bool:
        files = {module.__file__ for module in self.modules}
        return isinstance(member, FunctionType) and member.__code__.co_filename not in files

    @cached_property
    def globals(self) -> dict[str, Any]:
        return {name: value for module in self.modules for name, value in vars(module).items()}

    def is_of_environment(self, name: str) -> bool:
        """Return whether a name is Conclave's, whether or not the version defines it anew, unless as a rule."""
        if any(describe_mark(vars(base).get(name)) for base in self.classes):
            return False
        parameter = self.model.declared_parameters.get(name)
        is_gained = parameter is not None and parameter.is_built_in
        return is_gained or any(name in vars(base) for base in self.model.__mro__ if base not in self.classes)

    def declares(self, name: str) -> bool:
        """Return whether a name is that of a variable, a party or a type."""
        return isinstance(self.members.get(name), Domain | Parties | type)

    @cached_property
    def parameters(self) -> list[str]:
        """Its own, of which each version has a value."""
        names = (name for name, member in self.members.items() if isinstance(member, Parameter))
        return [name for name in names if not self.is_of_environment(name)]

    def instance(self, parameters: Mapping[str, Any]) -> Model:
        """Return the version alone, with all its rules."""
        if not hasattr(self.model, "__switched_off__"):
            return self.model(**parameters)
        body = {"__switched_off__": lambda _: (), "__module__": self.model.__module__}
        model: Model = type(self.model.__name__, (self.model,), body)(**parameters)
        return model

    @cached_property
    def default(self) -> Model:
        return self.instance({})

    @cached_property
    def rules(self) -> dict[str, Rule]:
        """By the name of its method, each rule that the version defines. An early timeout does not make one a fault."""
        rules = (rule for rule in reversed(self.default.rules) if rule.expiry is not Expiry.EARLY)
        own = (rule for rule in rules if rule.function is not None and rule.timing is not Pace.TICK)
        return {rule.method: rule for rule in own if rule.method in self.members}

    def function(self, name: str) -> FunctionType:
        function: FunctionType = inspect.getattr_static(self.model, name)
        return function

    def arguments(self, name: str) -> list[str]:
        """Return those of a method, after ``self``."""
        code = self.function(name).__code__
        return list(code.co_varnames[1 : code.co_argcount])

    def actor(self, name: str) -> str | None:
        """Return the argument of a rule that is the process whose step it is."""
        rule = self.rules[name]
        if rule.network is not None:
            return self.arguments(name)[0]
        return None if rule.subject is None else rule.parameters[rule.subject].name

    def position(self, name: str | None = None) -> Position | None:
        """Return where the version defines a name, or else its class."""
        owners: Iterator[type] = (base for base in reversed(self.classes) if name in vars(base))
        owner = next(owners, None)
        found = class_position(self.model) if owner is None or name is None else member_position(owner, name)
        return found and Position(self.shown_file(found.file), found.line, found.column)


def conflict(problem: str, remedy: str, name: str | None, earlier: Version, later: Version) -> ModelMistake:
    """Return the refusal to mix two versions, with the place of a name in each."""
    places = f"{earlier.position(name)} in the {earlier.release} version, and {later.position(name)}"
    return ModelMistake(f"the versions cannot run together: {problem} ({places} in the {later.release} one)", remedy)
