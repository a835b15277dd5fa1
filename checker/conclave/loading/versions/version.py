"""What the merge of versions asks of one model class."""

import ast
import inspect
import sys
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from functools import cached_property
from importlib.util import decode_source
from pathlib import Path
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
from conclave.loading.versions.renaming import Module
from conclave.loading.versions.shared_types import is_written_in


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
    def namespaces(self) -> list[dict[str, Any]]:
        """The globals of the modules of these classes and of the user's other modules, each after those it imports."""
        found: dict[int, dict[str, Any]] = {}
        seen: set[int] = set()
        homes = {id(home): home for home in (vars(sys.modules[base.__module__]) for base in self.classes)}

        def visit(namespace: dict[str, Any]) -> None:
            seen.add(id(namespace))
            for home in filter(None, map(_home_of, namespace.values())):
                is_own = id(home) in homes or (is_written_in(home.get("__file__")) and not _is_shipped(home))
                if is_own and id(home) not in seen:
                    visit(home)
            found[id(namespace)] = namespace

        for home in homes.values():
            visit(home)
        return [*found.values()]

    @cached_property
    def sources(self) -> list[Module]:
        return [*map(self._parsed, self.namespaces)]

    def _parsed(self, namespace: dict[str, Any]) -> Module:
        text = decode_source(Path(namespace["__file__"]).read_bytes())
        file = self.shown_file(namespace["__file__"])
        return Module(file, text.encode().splitlines(keepends=True), ast.parse(text), namespace)

    @cached_property
    def members(self) -> dict[str, Any]:
        """What these classes define, without the lemmas that a proof has added from another file."""
        members = {name: member for base in self.classes for name, member in vars(base).items()}
        return {name: member for name, member in members.items() if not self._is_added(member)}

    def _is_added(self, member: object) -> bool:
        files = {sys.modules[base.__module__].__file__ for base in self.classes}
        return isinstance(member, FunctionType) and member.__code__.co_filename not in files

    @cached_property
    def globals(self) -> dict[str, Any]:
        return {name: value for namespace in self.namespaces for name, value in namespace.items()}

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

    def is_of_node(self, name: str) -> bool:
        """Return whether a node may take a step of a rule."""
        rule = self.rules[name]
        if rule.network is not None:
            return rule.receivers is None or 0 in rule.receivers
        return rule.subject is not None and 0 in rule.parameters[rule.subject].type

    def position(self, name: str | None = None) -> Position | None:
        """Return where the version defines a name, or else its class."""
        owners: Iterator[type] = (base for base in reversed(self.classes) if name in vars(base))
        owner = next(owners, None)
        found = class_position(self.model) if owner is None or name is None else member_position(owner, name)
        return found and Position(self.shown_file(found.file), found.line, found.column)


def _home_of(value: object) -> dict[str, Any] | None:
    """Return the globals of a module, or of the one that defines a function or a class."""
    if isinstance(value, type):
        module = sys.modules.get(value.__module__)
        return vars(module) if module and vars(module).get(value.__name__) is value else None
    if isinstance(value, FunctionType):
        return value.__globals__
    return vars(value) if type(value) is ModuleType else None


def _is_shipped(namespace: dict[str, Any]) -> bool:
    return bool(namespace["__name__"].partition(".")[0] == "conclave")


def conflict(problem: str, remedy: str, name: str | None, earlier: Version, later: Version) -> ModelMistake:
    """Return the refusal to mix two versions, with the place of a name in each."""
    places = f"{earlier.position(name)} in the {earlier.release} version, and {later.position(name)}"
    return ModelMistake(f"the versions cannot run together: {problem} ({places} in the {later.release} one)", remedy)
