"""Reads the stacks and variables of a waiting process, for invariants and reports."""

import inspect
from collections.abc import Iterable
from types import BuiltinFunctionType, CoroutineType, FrameType, FunctionType, MethodType, ModuleType
from typing import Any

from conclave.base.errors import ModelMistake, Position
from conclave.base.lazy_imports import is_placeholder
from conclave.systems.actors.checked_code import is_users
from conclave.systems.actors.formatting import has_type
from conclave.systems.actors.rewriting import HIDDEN
from conclave.systems.programs.collector import known_tasks
from conclave.systems.programs.identity.fingerprint import live_variables
from conclave.systems.programs.machine.scheduler import frames_of, position_in
from conclave.systems.programs.runtime.guest import GuestProcess
from conclave.systems.programs.runtime.state_digest import StateDigester

Stacks = list[list[FrameType]]


class Inspector:
    """Tells the user's own code and data from those of libraries. Nothing here is part of the state.

    is_readable: whether it may walk through all objects of the process to find its coroutines. If not, it finds only
        those of asyncio's tasks.
    """

    def __init__(self, process: GuestProcess, digester: StateDigester) -> None:
        self._process = process
        self._digester = digester
        self.is_readable = True

    def version_of(self, function: Any, sees_all: bool) -> Any:
        """Return this process's copy of an invariant, whose globals are the libraries that the processes use."""
        own = inspect.getattr_static(type(self._process.actor), function.__name__, function)
        own = getattr(own, "__func__", own)
        if not sees_all:
            return own

        codes = [own.__code__]
        for code in codes:  # the list grows during the loop
            codes += filter(inspect.iscode, code.co_consts)
            for name in code.co_names:
                value = own.__globals__.get(name)
                if self.is_own(value) or (has_type(value, type | ModuleType) and self._is_own_namespace(value)):
                    problem = f"{function.__name__} looks at all processes, but each of them has its own {name}"
                    remedy = f"use {name} in a property of the class, and read that"
                    raise ModelMistake(problem, remedy, Position(code.co_filename, code.co_firstlineno, 1))
        return own

    def is_own(self, value: Any) -> bool:
        """Return whether the class of a value is defined in the user's own modules."""
        return self._is_own_namespace(type(value))

    def stacks(self) -> Stacks:
        """Return the user's frames of each waiting thread and task, the innermost first."""
        own = ([frame for frame in stack if is_users(frame.f_code.co_filename)] for stack in self.whole_stacks())
        return [stack for stack in own if stack]

    def whole_stacks(self) -> Stacks:
        stacks = [frames_of(thread.greenlet.gr_frame) for thread in self._process.machine.threads]

        # A suspended coroutine has no callers. Its stack is the chain of awaits, from one that nothing awaits.
        coroutines: list[Any] = [coroutine for coroutine in self._coroutines() if coroutine.cr_frame]
        awaited = {id(coroutine.cr_await) for coroutine in coroutines}
        for link in (coroutine for coroutine in coroutines if id(coroutine) not in awaited):
            stacks.append([])
            while getattr(link, "cr_frame", None):
                stacks[-1].insert(0, link.cr_frame)
                link = link.cr_await
        return stacks

    def waits(self, stacks: Stacks | None = None) -> list[tuple[str, Position]]:
        """Return the name and the line of each thread and task that waits in the user's code."""
        places = ((stack[-1].f_code.co_name, position_in(stack)) for stack in stacks or self.stacks())
        return [(name.replace("<module>", "main"), position) for name, position in places if position]

    def variables(self, with_callables: bool = False, stacks: Stacks | None = None) -> dict[str, Any]:
        """Return the attributes of the program, the globals of the user's modules, and the locals of waiting calls."""
        scopes = [("", vars(self._process.actor) if self._process.actor else {})]
        for module in filter(self._is_own_namespace, self._process.modules.loaded.values()):
            if is_users(vars(module).get("__file__", "<")) and module.__file__ != self._process.file:
                scopes.append(("" if vars(module) is self._process.globals else f"{module.__name__}.", vars(module)))
        for stack in stacks or self.stacks():
            scopes += [(f"{frame.f_code.co_name}.", live_variables(frame)) for frame in stack[::-1]]

        variables: dict[str, Any] = {}
        for prefix, scope in scopes:
            for name, value in scope.items():
                is_function = callable(value) and not (with_callables and _is_instance(value))
                is_import = type(value) is ModuleType or is_placeholder(value)
                is_code = is_function or is_import or value is self._process.actor
                is_hidden = is_code or type(name) is not str or name.startswith(("__", HIDDEN, "."))
                if not is_hidden and not any(value is v and self.is_own(v) for v in variables.values()):
                    variables[prefix + name] = value
        return variables

    def _is_own_namespace(self, namespace: type | ModuleType) -> bool:
        module = self._process.modules.loaded.get(namespace.__module__) if isinstance(namespace, type) else namespace
        return (
            module is not None
            and id(module) not in self._process.modules.journal.shared
            and f"{HIDDEN}held" in vars(module)
        )

    def _coroutines(self) -> Iterable[CoroutineType[Any, Any, Any]]:
        if self.is_readable:
            _, walk = self._digester.walk(())
            return [value for _, value in walk.seen.values() if type(value) is CoroutineType]

        tasks = known_tasks(self._process.modules)
        return [task.get_coro() for task in tasks if type(task.get_coro()) is CoroutineType]


def _is_instance(value: Any) -> bool:
    return not has_type(value, (type, FunctionType, MethodType, BuiltinFunctionType, staticmethod))
