"""Identifies a waiting process: a digest of all that its threads, its modules and its kernel can reach.

Objects are numbered in the order of a walk, so that addresses do not matter and aliasing does. What all processes share
is named by its ``id``; the journal lists what a process has changed in it.
"""

import _random
import gc
import hashlib
import inspect
import marshal
import sys
import types
import weakref
from collections import OrderedDict, defaultdict, deque
from collections.abc import Callable, Collection, Container, Iterable, Sequence
from contextvars import Context, ContextVar, Token
from itertools import chain, compress, filterfalse, starmap
from types import CodeType, FrameType, FunctionType, MethodType, ModuleType
from typing import Any

from conclave.base.annotations import ANNOTATION_ATTRIBUTES
from conclave.base.lazy_imports import is_placeholder_type
from conclave.language.diagnostics.source_positions import is_checker_file
from conclave.systems.actors import observed_sets, rewriting
from conclave.systems.actors.formatting import has_type
from conclave.systems.actors.frames import UnreadableState, delegate_of, place_of, variables_of
from conclave.systems.actors.observed_sets import ObservedFrozenset, ObservedSet, is_numeric, stored
from conclave.systems.actors.rewriting import HIDDEN
from conclave.systems.actors.snapshot import (
    CONTENTS,
    DESCRIPTORS,
    HEAP_TYPE,
    WRAPPERS,
    dict_reader,
    exception_state,
    layout,
    pickled_state,
)
from conclave.systems.programs.loading import library
from conclave.systems.programs.machine import (
    clock,
    descriptors,
    endpoints,
    entropy,
    file_status,
    network,
    packets,
    polling,
    sockets,
    threads,
    volume,
)
from conclave.systems.programs.machine.addresses import Address
from conclave.systems.programs.machine.clock import NANOSECONDS, Age, Instant, Seconds
from conclave.systems.programs.machine.scheduler import Machine, Thread, frames_of, position_in
from conclave.systems.programs.machine.sockets import Socket

PLAIN = {int, str, bytes, float, bool, type(None)}
_VALUES = {tuple, frozenset, ObservedFrozenset, MethodType, range, slice, complex, type(len)}
"""Immutable, so that it does not matter whether two references lead to the same one."""
_SETS = (set, frozenset, ObservedSet, ObservedFrozenset)
_CLASS_METADATA = {*ANNOTATION_ATTRIBUTES, "__dataclass_fields__", "__doc__", "__slotnames__", "_abc_impl"}
_IRRELEVANT = {*_CLASS_METADATA, "__dict__", "__weakref__"}
_WARNING_REGISTRY = "__warningregistry__"
"""A warning from C adds this global to a module. It counts the changes of the checker's own warning filters."""
_TRANSPARENT_ITERATORS = (chain, compress, filterfalse, starmap)
"""Their state is exactly the objects that they refer to. They cannot be pickled."""
_DEVICES = {module.__name__ for module in (clock, entropy, network, rewriting, sockets, threads, library)}
_DEVICES |= {module.__name__ for module in (descriptors, file_status, observed_sets, volume)}
_DEVICES |= {module.__name__ for module in (endpoints, packets, polling)}
"""The modules of Conclave whose objects are part of a program's state."""
_OPAQUE = ("conclave.", "importlib.", "_frozen_importlib")
_IMMUTABLE_TYPE = 1 << 8
"""``Py_TPFLAGS_IMMUTABLETYPE``."""
_MARSHAL_VERSION = 2
"""Later versions write back references, with which equal tokens could give different bytes."""
LOCAL = "reads the local "
EVERY_LOCAL = "reads every local"
"""Features of the world: the variables that a property asks for are part of the state."""
_codes: dict[tuple[CodeType, str], int] = {}
_known_codes: dict[int, tuple[int, CodeType]] = {}

Parts = tuple[Any, Sequence[Any]]
"""A label of plain data, and the objects that the state of an object consists of."""


def is_guest(namespace: dict[str, Any]) -> bool:
    """Return whether a module's globals belong to a program, and not to the checker's Python."""
    names = namespace.get("__builtins__")
    return type(names) is dict and f"{HIDDEN}is_alive" in names


def _home_of(cls: type) -> str:
    """In the class of a proxy, ``__module__`` may be a property."""
    name = getattr(cls, "__module__", None)
    return str.__str__(name) if isinstance(name, str) else ""


def is_host_class(cls: type) -> bool:
    owner: Any = sys.modules.get(_home_of(cls))
    for name in cls.__qualname__.split("."):
        owner = getattr(owner, "__dict__", {}).get(name)
    return owner is cls or not cls.__flags__ & HEAP_TYPE or bool(cls.__flags__ & _IMMUTABLE_TYPE)


def _is_inert(value: Any, depth: int = 4) -> bool:
    """Return whether nothing can notice when a value is dropped."""
    cls = type(value)
    if cls in (tuple, list, set, ObservedSet, dict) and depth:
        return all(_is_inert(item, depth - 1) for item in (value.items() if cls is dict else value))
    return (
        cls in PLAIN or cls in (Instant, Age, Seconds, bytearray) or (issubclass(cls, Socket) and value.fileno() == -1)
    )


def live_variables(frame: FrameType) -> dict[str, Any]:
    """Return the variables of a frame, without data that it never reads again."""
    features = Machine.current.world.features if Machine.current else ()
    dead = [name for name in place_of(frame)[1] if LOCAL + name not in features and EVERY_LOCAL not in features]
    return {name: value for name, value in variables_of(frame).items() if name not in dead or not _is_inert(value)}


def _code(code: CodeType) -> int:
    """Return a number that equal code shares. Generated code is compiled anew in each process."""
    if id(code) in _known_codes:
        return _known_codes[id(code)][0]
    number = _codes.setdefault((code, code.co_filename), len(_codes))
    if code.co_filename[0] != "<":
        # Holding the code keeps its id from being reused.
        _known_codes[id(code)] = number, code
    return number


def _class(cls: type) -> Parts:
    if is_host_class(cls):
        return id(cls), ()
    members = [item for item in vars(cls).items() if item[0] not in _IRRELEVANT]
    return cls.__qualname__, (type(cls), cls.__bases__, *chain.from_iterable(members))


def _module(module: ModuleType) -> Parts:
    # A namespace package, or a module that a program has made itself, has no built-in names that would tell.
    if is_guest(vars(module)) or not any(module is other for other in list(sys.modules.values())):
        return "module", [vars(module)]
    return id(module), ()


def reader_of(cls: type) -> Callable[[Any], Parts]:
    """Return the function that takes the instances of a class apart."""
    if cls in _PARTS:
        return _PARTS[cls]
    if issubclass(cls, type):
        return _class
    if issubclass(cls, ModuleType):
        return _module
    if _home_of(cls) in ("typing", "_typing") or cls in (types.GenericAlias, types.UnionType, *DESCRIPTORS):
        return lambda value: (repr(value), ())
    if cls.__name__ == "CField" or is_placeholder_type(cls):  # a member of a structure of ctypes, or a lazy import
        return lambda value: (repr(value), ())
    if _home_of(cls).startswith(_OPAQUE) and _home_of(cls) not in _DEVICES and is_host_class(cls):
        return lambda value: (cls.__name__, ())

    base, _, slots = layout.__wrapped__(cls)
    has_dict = cls.__dictoffset__
    dict_of = dict_reader(cls)

    def parts(value: Any) -> Parts:
        members: list[Any] = [cls, dict_of(value)] if has_dict else [cls]
        for slot in slots:
            try:
                members.append(slot.__get__(value))
            except AttributeError:
                members.append(Ellipsis)
        if base is not object:
            members.extend(_contents(base, value))
        return "object", members

    return parts


def _contents(base: Any, value: Any) -> Iterable[Any]:
    """Return the state that an object has in its base class in C."""
    if base in (dict, OrderedDict, defaultdict):
        entries = [*chain.from_iterable(base.items(value))]
        factory = value.default_factory if base is defaultdict else None
        return *entries, factory
    if base in (set, frozenset):
        return [frozenset(base.__iter__(value))]
    if issubclass(base, weakref.ref):
        return ()
    if base in CONTENTS:
        return [CONTENTS[base](value)]
    if issubclass(base, BaseException):
        return exception_state(base, value)
    if base.__name__ in (*WRAPPERS, "async_generator_athrow") or base in _TRANSPARENT_ITERATORS:
        return gc.get_referents(value)
    return pickled_state(base, value)


def _function(value: FunctionType) -> Parts:
    namespace = value.__globals__ if is_guest(value.__globals__) else None
    parts = namespace, value.__defaults__, value.__kwdefaults__, value.__closure__, vars(value) or 0
    return _code(value.__code__), parts


def is_resource(frame: FrameType) -> bool:
    """Return whether a frame only keeps a file of a package at hand."""
    return frame.f_globals.get("__name__") == "importlib.resources._common"


def _frame(frame: FrameType) -> Parts:
    if is_resource(frame):
        return "resource", ()
    code = frame.f_code
    variables = live_variables(frame)

    is_generated = code.co_filename == "<string>" and code.co_name == "__init__"  # by dataclasses: nothing is pending
    is_rewritten = f"{HIDDEN}rewritten" in frame.f_globals and code.co_filename[0] != "<"
    is_readable = is_rewritten and (code.co_flags & inspect.CO_OPTIMIZED or frame.f_locals is frame.f_globals)
    if not (is_readable or is_generated or is_checker_file(code.co_filename)):
        place = position_in(frames_of(frame))
        raise UnreadableState(f"{code.co_name} of {code.co_filename}, whose pending values cannot be read", place)

    namespace = frame.f_globals if is_guest(frame.f_globals) else None
    return (_code(code), place_of(frame)[0], *variables), (namespace, *variables.values())


def _is_weak(value: Any) -> bool:
    return issubclass(type(value), weakref.ref)


def _proxy(proxy: Any) -> Parts:
    """A proxy counts as a weak reference. It gives its object away only as the owner of a method."""
    try:
        target = proxy.__sizeof__.__self__
    except ReferenceError:
        return "proxy", ()
    except AttributeError:  # the method of a class is not bound
        target = proxy.__mro__[0]
    return "proxy", [weakref.ref(target)]


def _context(context: Context) -> Parts:
    """While ``run`` is in a context, it refers to the one that the thread will return to."""
    outer = [part for part in gc.get_referents(context) if type(part) is Context and part]
    return "context", [*outer, *chain.from_iterable(sorted(context.items(), key=lambda item: item[0].name))]


def _token(token: Token[Any]) -> Parts:
    """A token refers to its context, its variable and the old value. Only its text says whether it has been used."""
    return ("token", repr(token).startswith("<Token used")), gc.get_referents(token)


def _view(view: memoryview) -> Parts:
    try:
        return "view", (view.obj, view.tobytes())
    except ValueError:  # it is released
        return "view", ()


_PARTS: dict[type, Callable[[Any], Parts]] = {
    tuple: lambda value: ("tuple", value),
    list: lambda value: ("list", value),
    dict: lambda value: ("dict", [*value, *value.values()]),
    **dict.fromkeys((set, ObservedSet), lambda value: ("set", [*stored(value)])),
    **dict.fromkeys((frozenset, ObservedFrozenset), lambda value: ("frozenset", [*stored(value)])),
    deque: lambda value: ("deque", [value.maxlen, *value]),
    bytearray: lambda value: ("bytearray", [bytes(value)]),
    memoryview: _view,
    complex: lambda value: ("complex", (value.real, value.imag)),
    type(Ellipsis): lambda value: ("...", ()),
    **dict.fromkeys(weakref.ProxyTypes, _proxy),
    types.TracebackType: lambda value: ("traceback", ()),
    CodeType: lambda value: (("code", _code(value)), ()),
    FunctionType: _function,
    types.CellType: lambda value: ("cell", gc.get_referents(value)),
    MethodType: lambda value: ("method", (value.__func__, value.__self__)),
    FrameType: _frame,
    types.GeneratorType: lambda one: ("generator", (one.gi_frame, delegate_of(one))),
    types.CoroutineType: lambda one: ("coroutine", (one.cr_frame, None if one.cr_running else one.cr_await)),
    types.AsyncGeneratorType: lambda value: ("async generator", (value.ag_frame, value.ag_await)),
    _random.Random: lambda value: ("generator of numbers", [marshal.dumps(value.getstate(), _MARSHAL_VERSION)]),
    Context: _context,
    ContextVar: lambda value: ("context variable", gc.get_referents(value)),  # its name and its default
    Token: _token,
}


class Fingerprint:
    """One walk. ``ignored`` are names of globals and attributes that the user calls harmless.

    readers: those of the shared classes, to which the walk adds.
    """

    def __init__(
        self, shared: Container[int], readers: dict[type, Any], machine: Machine, ignored: Collection[str]
    ) -> None:
        self._shared = shared
        self._machine = machine
        self._ignored = ignored
        self._shared_readers = readers
        own: dict[type, Any] = {Thread: self._thread, dict: self._dict, **dict.fromkeys(_SETS, self._set)}
        self._readers: dict[type, Any] = readers | own
        self._now = 0 if machine.world.is_absolute else machine.now
        self.tokens: list[Any] = []
        self.seen: dict[int, tuple[int, Any]] = {}
        self.span = 0
        """The ticks after which all deadlines are over and all points in time are forgotten."""
        self._old: list[int] = []
        self._addresses: list[int] = []
        self._deferred: list[tuple[int, bool, list[tuple[Any, ...]]]] = []
        """Entries of sets and weak collections, which wait until it is known what else is reachable."""

    def digest(self, roots: Sequence[Any], changes: Iterable[Any]) -> bytes:
        """Walk from the roots, and from the changes of shared collections."""
        for collection, removed, entries in changes:
            kept = [entry for entry in entries if not self._is_ignored(entry[0])]
            self._deferred.append((-id(collection), has_type(collection, set), [*((key,) for key in removed), *kept]))

        self._walk([*roots])
        while self._deferred:
            # Strong entries come first, since they may reach what a weak one refers to.
            is_strong = (not any(map(_is_weak, chain(*entries))) for _, _, entries in self._deferred)
            self._resolve(*self._deferred.pop(next((k for k, strong in enumerate(is_strong) if strong), 0)))

        self._readers = {}  # a cycle would keep what was seen alive, and so delay the program's finalizers
        # Of forgotten points in time, only the order is left.
        ranks = sorted(set(self._old))
        self.tokens.append([ranks.index(value) for value in self._old])
        self.tokens += map(self._object_at, self._addresses)
        return hashlib.blake2b(marshal.dumps(self.tokens, _MARSHAL_VERSION), digest_size=32).digest()

    def _walk(self, queue: list[Any]) -> None:
        emit = self.tokens.append
        seen = self.seen
        shared = self._shared
        readers = self._readers
        for value in queue:  # the list grows during the loop
            cls = type(value)
            if cls in PLAIN:
                emit(value)
            elif cls is Instant:
                emit(self._instant(value))
            elif cls is Address:
                emit(...)
                self._addresses.append(int(value))
            elif (key := id(value)) in seen:
                emit((seen[key][0],))
            elif key in shared and cls not in _VALUES:
                emit([key])
            else:
                if cls not in _VALUES:
                    seen[key] = len(seen), value
                label, members = (readers.get(cls) or self._reader(cls))(value)
                emit((label, len(members)))
                queue += members

    def _reader(self, cls: type) -> Any:
        if issubclass(cls, weakref.ref):
            return self._weak
        reader = self._readers[cls] = reader_of(cls)
        if id(cls) in self._shared or is_host_class(cls):
            self._shared_readers[cls] = reader
        return reader

    def _object_at(self, address: int) -> Any:
        if address in self.seen:
            return (self.seen[address][0],)
        # Of what is gone or has no identity, it matters only which addresses are equal.
        return [address] if address in self._shared else self._addresses.index(address)

    def _weak(self, reference: Any) -> Parts:
        return self._defer(False, [(reference,)])

    def _thread(self, thread: Thread) -> Parts:
        waits = map(self._time_until, (thread.deadline, *thread.interrupted_deadlines))
        frames = frames_of(thread.greenlet.gr_frame)
        context = thread.greenlet.gr_context
        return (thread.ident, thread.is_daemon, *waits), (*frames, context or None, thread.is_ready, *thread.signals)

    def _time_until(self, deadline: int | None) -> int | None:
        if deadline is None:
            return None
        left = max(deadline - self._now, 0)
        self.span = max(self.span, left // self._machine.world.tick)
        return left

    def _is_ignored(self, key: object) -> bool:
        return type(key) is str and (key == _WARNING_REGISTRY or key in self._ignored)

    def _dict(self, value: dict[Any, Any]) -> Parts:
        if self._ignored or _WARNING_REGISTRY in value:
            value = {key: item for key, item in value.items() if not self._is_ignored(key)}
        items = [*value, *value.values()]
        if items and (_is_weak(items[len(value) - 1]) or _is_weak(items[-1])):
            return self._defer(False, list(value.items()))
        return "entries", items

    def _set(self, members: set[Any]) -> Parts:
        value = [*stored(members)]
        if all(map(is_numeric, value)):  # the order of others is a choice
            return "set", value
        if PLAIN.issuperset(map(type, value)):
            return "set", sorted(value, key=repr)
        return self._defer(True, [(member,) for member in value])

    def _defer(self, is_set: bool, entries: list[tuple[Any, ...]]) -> Parts:
        self._deferred.append((len(self.tokens), is_set, entries))
        return "set" if is_set else "entries", ()

    def _resolve(self, place: int, is_set: bool, entries: list[tuple[Any, ...]]) -> None:
        """Walk entries. What only weak references reach may be collected at any time, and counts as gone."""
        alive = []
        for entry in entries:
            targets = [part() if _is_weak(part) else part for part in entry]
            weak = (id(target) for target, part in zip(targets, entry, strict=True) if target is not part)
            if all(key != id(None) and (key in self.seen or key in self._shared) for key in weak):
                alive.append(tuple(targets))
        if alive:
            self.tokens.append((place, len(alive), None))
            if is_set and len(alive) > 1:  # the order of a set may depend on addresses
                alive = sorted(alive, key=self._trial)
            self._walk(alive)

    def _trial(self, entry: Any) -> bytes:
        """Return the tokens that an entry would add, by which equal sets are sorted alike."""
        tokens = len(self.tokens)
        seen = len(self.seen)
        deferred = len(self._deferred)
        old = len(self._old)
        addresses = len(self._addresses)

        self._walk([entry])
        trial = marshal.dumps(self.tokens[tokens:], _MARSHAL_VERSION)

        del self.tokens[tokens:], self._deferred[deferred:], self._old[old:], self._addresses[addresses:]
        while len(self.seen) > seen:
            self.seen.popitem()
        return trial

    def _instant(self, instant: Instant) -> Any:
        machine = self._machine
        value, is_blurred = instant.known(machine)
        is_current = instant.read == machine.now
        offset = value - machine.now * NANOSECONDS

        if value > instant.value:
            if not instant.is_blurred:
                self._old.append(instant.value)
            return "forgotten", instant.epoch, instant.is_blurred
        self.span = max(self.span, 1, (offset // NANOSECONDS + machine.world.memory) // machine.world.tick + 1)
        return "instant", instant.epoch, offset, is_blurred, is_current
