"""The lazy imports of Python 3.15, on the modules of programs.

The interpreter decides which statements are lazy, and calls ``__lazy_import__`` for them. Its own function would look
among the checker's modules, and so give a program the real disk. The one here binds placeholders that refer to no real
module: the interpreter only notices their first use, and ``LazyImports`` then imports.

The lazy imports within the standard library run at once, since each late import makes the search begin again.
"""

import builtins
import sys
from collections.abc import Callable
from types import ModuleType, SimpleNamespace
from typing import Any

from conclave.base.lazy_imports import is_placeholder
from conclave.language.diagnostics.import_draws import is_stdlib
from conclave.systems.actors.checked_code import is_users
from conclave.systems.actors.rewriting import HIDDEN
from conclave.systems.programs.machine.scheduler import current, refuse

_DECLARATION = compile("__lazy_import__(label, {'__builtins__': hooks})", "<lazy import>", "eval")
"""Python makes placeholders only at the top level of a module."""
_MODE_REMEDY = "leave the call out, and write lazy before the imports that should be lazy"


class LazyImports:
    """Declares and resolves lazy imports.

    names: the built-in names of programs.
    bootstrap: their ``importlib._bootstrap``.
    has_imported: tells whether the running process has imported a module, which others may have loaded.
    """

    def __init__(self, names: dict[str, Any], bootstrap: Any, has_imported: Callable[[str], bool]) -> None:
        self._names = names
        self._bootstrap = bootstrap
        self._loaded: dict[str, Any] = bootstrap.sys.modules
        self._has_imported = has_imported
        self._hooks = {"__import__": self._resolve}
        self._children: dict[str, dict[str, bool]] = {}
        """For each package, the members that lazy imports name, and whether each has to be a module."""
        if sys.version_info >= (3, 15):
            # The journal finds the table there, so that each process has its own.
            names |= {"__lazy_import__": self._declare, f"{HIDDEN}lazy_children": self._children}

    def offer_children(self, name: str) -> None:
        """Let a package import its declared modules when they are first used as its attributes."""
        package = self._loaded.get(name)
        if name not in self._children or not isinstance(package, ModuleType):
            return

        members = vars(package)
        for child, is_module in self._children.pop(name).items():
            path = f"{name}.{child}"
            is_free = child not in members or members[child] is self._loaded.get(path, self)
            if is_free and not self._has_imported(path) and (is_module or self._exists(path, members)):
                members[child] = self._placeholder(path)

    def _exists(self, name: str, package: dict[str, Any]) -> bool:
        return "__path__" in package and self._bootstrap._find_spec(name, package["__path__"]) is not None

    def _declare(self, name: str, globals: Any = None, locals: Any = None, fromlist: Any = (), level: int = 0) -> Any:
        """Stands for ``__lazy_import__``. The interpreter takes the names after ``from`` from the result."""
        globals = sys._getframe(1).f_globals if globals is None else globals
        if is_stdlib(globals.get("__name__")) and not is_users(globals.get("__file__") or ""):
            return self._names["__import__"](name, globals, locals, fromlist, level)
        if vars(sys)["get_lazy_imports_filter"]() is not None:
            refuse("the checker's own Python has a filter of lazy imports", "remove sys.set_lazy_imports_filter")

        if level:
            package = self._bootstrap._calc___package__(globals)
            self._bootstrap._sanity_check(name, package, level)
            name = self._bootstrap._resolve_name(name, package, level)
        parts = name.split(".")
        for count in range(1, len(parts)):
            self._add_child(".".join(parts[:count]), parts[count], is_module=True)
        if not fromlist:
            return self._placeholder(parts[0])
        return SimpleNamespace({member: self._member(name, member) for member in fromlist})

    def _add_child(self, package: str, child: str, is_module: bool) -> None:
        known = self._children.get(package, {})
        self._children[package] = known | {child: is_module or known.get(child, False)}
        if self._has_imported(package):
            self.offer_children(package)

    def _member(self, name: str, member: str) -> Any:
        """As in Python, a member is bound at once if its module is complete and has it."""
        members = getattr(self._loaded.get(name), "__dict__", {})
        is_complete = self._has_imported(name) and not getattr(members.get("__spec__"), "_initializing", False)
        if is_complete and member in members and not is_placeholder(members[member]):
            return self._import(name, member)
        self._add_child(name, member, is_module=False)
        return self._placeholder(name, member)

    def _placeholder(self, name: str, member: str = "") -> Any:
        return eval(_DECLARATION, {"__builtins__": builtins, "label": _label(name, member), "hooks": self._hooks})

    def _resolve(self, label: str, *arguments: Any) -> Any:
        name, _, member = label.replace("/", ".").partition(":")
        machine = current()
        before = machine.lazy_import, machine.is_quiet
        machine.lazy_import = name
        machine.is_quiet = False
        try:
            return self._import(name, member)
        finally:
            machine.lazy_import, machine.is_quiet = before

    def _import(self, name: str, member: str) -> Any:
        if not member:
            top = self._names["__import__"](name, {}, {}, None, 0)
            return self._loaded[name] if "." in name else top

        bound = getattr(self._loaded.get(name), "__dict__", {}).get(member)
        if is_placeholder(bound) and repr(_label(name, member)) in repr(bound):  # as after ``lazy from . import x``
            return self._import(f"{name}.{member}", "")

        module = self._names["__import__"](name, {}, {}, (member,), 0)
        value = getattr(module, member, self._loaded.get(f"{name}.{member}", self))
        if value is self:
            file = getattr(module, "__file__", None)
            problem = f"cannot import name {member!r} from {name!r} ({file or 'unknown location'})"
            raise ImportError(problem, name=name, path=file)
        return value


def _label(name: str, member: str) -> str:
    """Return all that a placeholder stands for. With a dot, Python would register it for a package of the checker."""
    return f"{name}:{member}".replace(".", "/")


def set_mode(mode: str) -> None:
    """Stands for ``sys.set_lazy_imports``. The interpreter has one mode, for the checker and all processes."""
    if mode != "normal" or vars(sys)["get_lazy_imports"]() != "normal":
        refuse("the program changes the mode of imports with sys.set_lazy_imports, which is not virtual", _MODE_REMEDY)


def set_filter(filter: Any) -> None:
    if filter is not None:
        refuse("the program calls sys.set_lazy_imports_filter, which is not virtual", _MODE_REMEDY)


LAZY_SETTINGS: dict[str, Any] = {"set_lazy_imports": set_mode, "set_lazy_imports_filter": set_filter}
"""Members of ``sys``."""
