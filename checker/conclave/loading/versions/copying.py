"""Executes an older version again, so that it can be a base of one class beside the later versions.

Each method, parameter and constant that a later version also has gets a suffix, as in ``lease_in_old``. Variables,
parties and shared types are those of the later version, with the initial values of the older one. Its properties
become plain methods.
"""

import ast
import inspect
from collections.abc import Collection, Iterator, Mapping, Sequence
from types import FunctionType, ModuleType
from typing import Any

from conclave.base.errors import ModelMistake
from conclave.language.classes.marks import INITIAL, RULE_MARK, mark_of
from conclave.language.data.domains import Domain, Record
from conclave.language.election import Election
from conclave.language.faults.fault_bounds import budget_parameter
from conclave.language.faults.survived import SURVIVES
from conclave.language.model import Model
from conclave.language.rules import RuleKind
from conclave.loading.versions.renaming import Edit, Module, Renaming, edited
from conclave.loading.versions.shared_types import (
    changed_member,
    has_grown,
    is_shared_type,
    reached,
    stored_classes,
    syntax_of,
)
from conclave.loading.versions.source_text import execute_as
from conclave.loading.versions.uses import require_named_members
from conclave.loading.versions.version import Version, conflict

HOOKS = ("is_leader", "leader_of", "term_of", "is_rightful", "forget", "wake")
"""The environment asks these of one node, and its version answers."""
_OF_NEWEST = (
    *("can_elect", "can_hear", "announces", "takes_turns", "has_ended", "forget_party", "wake_party"),
    *("check_parameters", "check_environment"),
)
"""Methods of the environment in which the versions may differ."""
_OF_PYTHON = (*vars(type("", (), {})), "__firstlineno__", "__static_attributes__", "__qualname__")
_SHARE = "__share__"


class Copy:
    """A version beneath ``later`` ones, of which the newest is the last.

    names: the new name of each member that has one.
    chosen: the methods that stand for one method of all versions.
    variables: the shared variables, with its initial values.
    namespace: the globals of the copy.
    """

    def __init__(self, version: Version, later: Sequence[Version], copies: Sequence[Copy]) -> None:
        """``copies`` are those of the later versions, the newest first."""
        self.version = version
        self._later = later
        self._declarations = {name: one for copy in reversed(copies) for name, one in copy._own_declarations()}
        types = {name: one for copy in reversed(copies) for name, one in copy.namespace.items()} | later[-1].globals
        self.chosen = [name for name in version.members if name in HOOKS or self._is_shared_fault(name)]
        self.names = {name: self._with_suffix(name) for name in version.members if self._needs_suffix(name)}
        self.variables: dict[str, Domain[Any]] = {}
        self.namespace: dict[str, Any] = {}
        self._replacements: dict[int, object] = {}
        """By the ``id`` of a type, a class or a function of the version, what stands for it."""
        self._share_types(types)
        self._reject_other_environment()
        self.model: type[Election] = self._execute()
        self._require_nothing_stale()

    def name_of(self, member: str) -> str:
        return self.names.get(member, member)

    def _own_declarations(self) -> Iterator[tuple[str, Any]]:
        yield from ((name, getattr(self.model, name)) for name in self.version.members if self.version.declares(name))

    def _with_suffix(self, name: str) -> str:
        return f"{name[1:].rstrip('_') if name.startswith('__') else name}_in_{self.version.release}"

    def _owner(self, name: str) -> Version | None:
        """Return the newest later version that has a member."""
        return next((other for other in reversed(self._later) if name in other.members), None)

    def _is_fault(self, version: Version | None, name: str) -> bool:
        return version is not None and name in version.rules and version.rules[name].kind is RuleKind.FAULT

    def _is_shared_fault(self, name: str) -> bool:
        """Its budget is that of the environment, so it stays one rule."""
        is_shared = self._is_fault(self.version, name) and self._is_fault(self._owner(name), name)
        return is_shared and not self.version.is_of_environment(name)

    def _needs_suffix(self, name: str) -> bool:
        version = self.version
        member = version.members[name]
        owner = self._owner(name)
        if owner is not None and version.declares(name) and not owner.declares(name):
            problem = f"{name} is a variable or a type in one, and something else in the other"
            raise conflict(problem, "rename one of them", name, version, owner)
        faults = filter(self._is_shared_fault, version.members)
        budgets = (budget_parameter(fault, version.model.declared_parameters) for fault in faults)
        is_internal = name in _OF_PYTHON or name.startswith(("__conclave", "__annot"))
        if is_internal or version.declares(name) or name in budgets:
            return False
        if version.is_of_environment(name):
            return isinstance(member, FunctionType) or member is None
        return owner is not None

    def _reject_other_environment(self) -> None:
        """The environment is that of the newest version, so its methods must serve the older ones, too."""
        version = self.version
        newest = self._later[-1]
        for name in {*version.members, *newest.members}:
            methods = [inspect.getattr_static(one.model, name, None) for one in (version, newest)]
            is_method = any(isinstance(method, FunctionType) for method in methods) and not name.startswith("__")
            is_free = name in HOOKS or name in _OF_NEWEST or not version.is_of_environment(name)
            if is_method and not is_free and syntax_of(methods[0]) != syntax_of(methods[1]):
                problem = f"{name} is a part of the environment, and differs"
                raise conflict(problem, f"give both the same {name}", name, version, newest)

    def _share_types(self, later: Mapping[str, Any]) -> None:
        """A class that differs stays the version's own, unless its values are stored or sent."""
        version = self.version
        stored = stored_classes(version.default)
        nested = {name: owner.members[name] for name in version.members if (owner := self._owner(name))}
        pairs = [(own, later.get(name), False) for name, own in version.globals.items() if is_shared_type(own)]
        pairs += [(own, nested.get(name), True) for name, own in version.members.items() if isinstance(own, type)]
        grown = []
        for own, shared, is_nested in pairs:
            if isinstance(own, Record) and isinstance(shared, Record):
                self._replacements[id(own)] = shared
            if not (isinstance(own, type) and isinstance(shared, type)) or own is shared:
                continue
            member = changed_member(own, shared)
            is_needed = own in stored or is_nested
            if member is not None and is_needed:
                problem = f"the type {own.__name__} is shared, but its {member} is gone or differs"
                remedy = "add members at the end, and move anything else that differs into the model"
                raise conflict(problem, remedy, own.__name__, version, self._later[-1])
            if is_needed or (member is None and not has_grown(own, shared)):
                self._replacements[id(own)] = shared
                grown += [own] * has_grown(own, shared)
        require_named_members(version, grown)

    def _require_nothing_stale(self) -> None:
        """A value that the execution has missed would equal no value of the shared type, or read the wrong version."""
        classes = {id(base) for base in self.version.classes}
        copies = [self._replacements[key] for key in classes]
        shared = {id(value) for value in self._replacements.values()} - {*map(id, copies)}
        for value in reached(copies, lambda one: isinstance(one, type) and id(one) in shared):
            if isinstance(value, type) and id(value) in self._replacements:
                problem = f"a constant or a function of the {self.version.release} version hides {value.__name__}"
                remedy = f"define it at the top of the file that defines {value.__name__}, or of that of the model"
                raise ModelMistake(problem, remedy, self.version.position())

    # The execution.

    def _execute(self) -> Any:
        version = self.version
        if any(base.__qualname__ != base.__name__ for base in version.classes):
            problem = f"{version.model.__name__} or one of its bases is defined inside a function or a class"
            raise ModelMistake(problem, "an upgrade needs them at the top of a file", version.position())

        classes = {base: _inherited(base, version) for base in version.classes}
        renaming = Renaming(self.names | _unmangled(self.names, version.classes), self._plain_calls, classes)
        modules = version.sources
        renaming.follow_model(modules)
        for module in modules:
            own = renaming.definitions(module)
            whole = [edit for cls in own for statement in cls.body for edit in self._edits_of(statement, module.lines)]
            whole += (_without_value(one.value) for cls in own for one in cls.keywords if one.arg == SURVIVES)
            cleared = {edit.line for edit in whole if edit.start == 0 < edit.end}
            renamed = (edit for edit in renaming.edits(module) if edit.line not in cleared)
            self._execute_module(module, edited(module.lines, [*whole, *renamed]), {cls.name for cls in own})

        # The newest version's methods of the environment and of the parties serve in place of these.
        for base in version.classes:
            for name in (self._plain_calls & vars(base).keys()) - {*self.chosen}:
                delattr(self._replacements[id(base)], self.names[name])
        return self._replacements[id(version.model)]

    @property
    def _plain_calls(self) -> set[str]:
        """The methods that a step calls by their old names."""
        version = self.version
        shared = (name for name in version.rules if name in self.names and not version.is_of_node(name))
        replaced = (name for name in shared if any(name in other.rules for other in self._later))
        return {*self.chosen, *replaced, *filter(version.is_of_environment, self.names)}

    def _edits_of(self, statement: ast.stmt, lines: list[bytes]) -> Iterator[Edit]:
        """Share a declaration, or take the decorators from a property or from a rule that another one stands for."""

        def cleared(first: int, last: int | None, text: str = "") -> Iterator[Edit]:
            assert last is not None
            for line in range(first, last + 1):
                yield Edit(line, 0, len(lines[line - 1].rstrip(b"\r\n")), text if line == first else "")

        indent = " " * statement.col_offset
        match statement:
            case ast.FunctionDef(name=name, decorator_list=[first, *_]) if self._loses_mark(name):
                yield from cleared(first.lineno, statement.lineno - 1)
            case ast.ClassDef(name=name, decorator_list=decorators) if self._owner(name) is not None:
                first_line = min([statement.lineno, *(part.lineno for part in decorators)])
                yield from cleared(first_line, statement.end_lineno, f"{indent}{name} = {_SHARE}({name!r}, None)")
            case ast.Assign(targets=[ast.Name(id="__proof__")]):
                yield from cleared(statement.lineno, statement.end_lineno, f"{indent}pass")
            case ast.Assign([ast.Name(name)], value) | ast.AnnAssign(ast.Name(name), _, ast.expr() as value):
                if self.version.declares(name) and self._owner(name) is not None:
                    assert value.end_lineno is not None and value.end_col_offset is not None
                    yield Edit(value.lineno, value.col_offset, value.col_offset, f"{_SHARE}({name!r}, ")
                    yield Edit(value.end_lineno, value.end_col_offset, value.end_col_offset, ")")

    def _loses_mark(self, name: str) -> bool:
        mark = mark_of(self.version.model, name)
        return mark is not None and (name in self._plain_calls or mark.kind not in (RULE_MARK, INITIAL))

    def _share(self, name: str, own: Any) -> Any:
        """Return the declaration of the later version, and note the initial value of this one."""
        owner = self._owner(name)
        assert owner is not None
        shared = self._declarations.get(name, owner.members[name])
        if name in self.version.model.declared_variables and hasattr(shared, "initial") and hasattr(own, "initial"):
            variable = self.variables[name] = object.__new__(type(shared))
            vars(variable).update(vars(shared), initial=own.initial)
        return shared

    def _execute_module(self, module: Module, text: str, own: Collection[str]) -> None:
        """Execute the classes and functions again, and each assignment that names something new. Nothing else runs."""
        originals = module.namespace
        namespace = vars(copy := ModuleType(originals["__name__"]))
        namespace |= {name: self._substitute(value) for name, value in originals.items()}
        namespace[_SHARE] = self._share

        def is_wanted(statement: ast.stmt) -> bool:
            if isinstance(statement, ast.FunctionDef):
                return True
            names = [node.id for node in ast.walk(statement) if isinstance(node, ast.Name)]
            is_stale = any(namespace.get(name) is not originals.get(name) for name in names)
            if isinstance(statement, ast.ClassDef):
                value = originals.get(statement.name)
                is_open = id(value) not in self._replacements and not (
                    isinstance(value, type) and issubclass(value, Model)
                )
                return statement.name in own or (is_open and is_stale)
            targets = statement.targets if isinstance(statement, ast.Assign) else [getattr(statement, "target", None)]
            is_open = all(id(originals.get(getattr(one, "id", ""))) not in self._replacements for one in targets)
            return isinstance(statement, ast.Assign | ast.AnnAssign) and is_stale and is_open

        execute_as(module.file, text, namespace, is_wanted)
        for name, value in originals.items():
            if namespace[name] is not value and value is not None and type(value) not in (bool, int, float, str):
                self._replacements.setdefault(id(value), namespace[name])
        self._replacements[id(originals)] = copy
        self.namespace |= namespace

    def _substitute(self, value: object) -> object:
        return self._replacements.get(id(vars(value) if type(value) is ModuleType else value), value)


def _without_value(value: ast.expr) -> Edit:
    return Edit(value.lineno, value.col_offset, value.col_offset, "None and ")


def _inherited(base: type, version: Version) -> set[str]:
    """Return the members that ``super()`` may find in a class of the version."""
    return {name for earlier in version.classes[: version.classes.index(base)] for name in vars(earlier)}


def _unmangled(names: Mapping[str, str], classes: Sequence[type]) -> dict[str, str]:
    """Return the private names, such as ``__tally``, as a source has them."""
    prefixes = [f"_{cls.__name__.lstrip('_')}" for cls in classes]
    private = ((prefix, name) for prefix in prefixes for name in names if name.startswith(f"{prefix}__"))
    return {name.removeprefix(prefix): names[name].removeprefix(prefix) for prefix, name in private}
