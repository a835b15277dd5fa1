"""What the standard library of a program stands on: which modules are virtual, which are shared, and which adjusted.

A module in Python that is not listed here is imported anew, on top of these. One in C that is not listed has all its
names, and each of its functions is refused when it is called.
"""

import errno
import marshal
import os
import signal
import sys
from collections.abc import Callable
from copy import copy
from itertools import count, pairwise
from types import SimpleNamespace
from typing import Any

from conclave.base.annotations import ANNOTATION_READERS
from conclave.language.diagnostics.import_draws import is_stdlib
from conclave.systems.actors.checked_code import is_users
from conclave.systems.actors.observed_sets import unobserved
from conclave.systems.actors.rewriting import HIDDEN
from conclave.systems.programs import departures
from conclave.systems.programs.drivers import hooks as drivers
from conclave.systems.programs.loading.kazoo import KAZOO
from conclave.systems.programs.loading.lazy import LAZY_SETTINGS
from conclave.systems.programs.loading.logs import adjust_logging
from conclave.systems.programs.loading.packages import PACKAGES
from conclave.systems.programs.loading.pydantic import PYDANTIC
from conclave.systems.programs.loading.twins import TWINS
from conclave.systems.programs.machine import entropy, finalizers, gaps, hosts, pids, signals, traits, users
from conclave.systems.programs.machine.addresses import address_of
from conclave.systems.programs.machine.clock import TIME, set_zone
from conclave.systems.programs.machine.console import CONSOLE, TERMINAL, read_line
from conclave.systems.programs.machine.event_loop import adjust_timers
from conclave.systems.programs.machine.file_control import FCNTL, lock_section
from conclave.systems.programs.machine.files import FILES, adjust_copying, adjust_shutil, adjust_streams
from conclave.systems.programs.machine.observed import OBSERVERS
from conclave.systems.programs.machine.polling import SELECT, adjust_selectors
from conclave.systems.programs.machine.scheduler import (
    Machine,
    current,
    note_swallowed,
    of_process,
    quiet,
    refuse,
    shown,
)
from conclave.systems.programs.machine.sockets import SOCKET
from conclave.systems.programs.machine.threads import THREAD, set_generator_hooks
from conclave.systems.programs.machine.tls import SSL

_SHARED = """
__future__ _abc _ast _bisect _blake2 _bz2 _codecs _collections _collections_abc _colorize _contextvars _csv _hashlib
_heapq _io _lzma _math_integer _md5 _operator _sha1 _sha2 _sha256 _sha3 _sha512 _stat _statistics _string _struct _types
_weakref abc annotationlib array ast base64 binascii bisect cmath codecs collections conclave contextvars copy copyreg
ctypes decimal dis encodings errno fractions gc gettext hashlib heapq hmac inspect io ipaddress itertools keyword
locale marshal math numbers opcode operator pprint pyexpat pytest re reprlib ssl stat string struct sysconfig
textwrap token tokenize traceback types typing typing_extensions unicodedata warnings zlib _zstd
_codecs_cn _codecs_hk _codecs_iso2022 _codecs_jp _codecs_kr _codecs_tw _multibytecodec _opcode _sre _symtable _tokenize
_typing _crypt audioop
"""
SHARED = frozenset(_SHARED.split())
"""Modules of the checker's own Python that only compute, or read installed code. ``members.toml`` lists their names."""

ACCELERATORS = {
    **{f"_{name}": name for name in ("asyncio", "datetime", "json", "pickle", "queue", "uuid", "zoneinfo")},
    "_elementtree": "xml.etree.ElementTree",
}
"""Modules in C that are withheld from the standard library, so that it takes their twins in Python."""

UNLISTED = "uses the checker's own Python", "leave that out, or replace it in main"
COMPILED = "calls compiled code", "use a library in Python, or replace the call in main"
_SUBPROCESS = "starts a subprocess", "make that a node or a Party of its own"
_SYSTEM = "calls the system"
_SYSTEM_MODULES = ("_signal", "_multiprocessing", "pwd", "grp", "resource", "termios", "time", "_socket", "_thread")
REFUSALS = {
    "_posixsubprocess": _SUBPROCESS,
    "fcntl": ("controls a device", "leave the call out"),
    "posix": (_SYSTEM, "files, sockets, threads and clocks are virtual: use these, or replace the call in main"),
    **dict.fromkeys(_SYSTEM_MODULES, (_SYSTEM, "replace the call in main")),
}
"""Modules in C of which each function that is not virtual is refused when it is called."""

ABSENT = ("__", "_clearenv", "_path_", "_excepthook", "_ExceptHookArgs", "_get_name", "_NAME_MAXLEN")
"""How the private names begin for which the standard library has a fallback."""


def refusal(name: str, deed: str, remedy: str) -> Callable[..., Any]:
    return lambda *_, **__: refuse(f"the program {deed} with {name}, which is not virtual", remedy)


def _nothing(*arguments: Any, **keywords: Any) -> None:
    return None


def _assuming(
    departure: departures.NamedDeparture, function: Callable[..., Any], only_own: bool = True
) -> Callable[..., Any]:
    """Return a function whose departure the verdict names if the user's own code calls it, or if any code does."""

    def call(*arguments: Any, **keywords: Any) -> Any:
        if Machine.current is not None and (not only_own or is_users(sys._getframe(1).f_code.co_filename)):
            Machine.current.world.assumptions.add(departure)
        return function(*arguments, **keywords)

    return call


def _unsupported(*arguments: Any, **keywords: Any) -> None:
    """Fails as on a kernel that lacks the call. The standard library then takes another way."""
    if not is_stdlib(sys._getframe(1).f_globals.get("__name__")):
        refuse("the program makes a call of the system that is not virtual", "use os.read and os.write, or shutil")
    raise OSError(errno.ENOTSUP, os.strerror(errno.ENOTSUP))


def _print(*values: Any, file: Any = None, **options: Any) -> None:
    process = Machine.current and Machine.current.process
    if file is None and process and process.modules.sys.stdout is not CONSOLE:
        process.world.assumptions.add(departures.REDIRECTED_OUTPUT)
    if file is None or file is CONSOLE:
        was_quiet = quiet()
        print(*values, **options)
        shown(was_quiet)
    else:
        print(*values, file=file, **options)


def _locals() -> dict[str, Any]:
    variables = sys._getframe(1).f_locals
    if variables is sys._getframe(1).f_globals or f"{HIDDEN}held" not in variables:
        return variables
    return {name: value for name, value in variables.items() if not name.startswith(HIDDEN)}


class _Count:
    """``itertools.count``, with a state that can be put back."""

    def __init__(self, start: Any = 0, step: Any = 1) -> None:
        if not all(hasattr(type(number), "__float__") for number in (start, step)):
            raise TypeError("a number is required")
        self.value = start
        self.step = step

    def __repr__(self) -> str:
        return repr(count(self.value, self.step))

    def __iter__(self) -> _Count:
        return self

    def __next__(self) -> Any:
        value = self.value
        self.value = self.value + self.step
        return value


class _Cycle:
    """``itertools.cycle``, whose position Python hides."""

    def __init__(self, items: Any, /) -> None:
        self.source: Any = iter(items)
        self.seen: list[Any] = []

    def __iter__(self) -> _Cycle:
        return self

    def __next__(self) -> Any:
        if self.source is not None:
            for item in self.source:
                self.seen.append(item)
                return item
            self.source = None

        if not self.seen:
            raise StopIteration
        self.seen.append(self.seen.pop(0))
        return self.seen[-1]


class _CatchWarnings:
    """``warnings.catch_warnings``. The real one swaps the checker's filters, which all processes would share."""

    def __init__(self, *, record: bool = False, **options: Any) -> None:
        self._record = record

    def __enter__(self) -> list[Any] | None:
        if not self._record:
            return None
        current().world.assumptions.add(departures.WARNINGS)
        return []

    def __exit__(self, *error: object) -> None:
        return None


def _filter_warnings(action: str, *arguments: Any, **keywords: Any) -> None:
    if action == "error":
        current().world.assumptions.add(departures.WARNINGS)


def _cache_key(arguments: tuple[Any, ...], keywords: dict[str, Any], is_typed: bool) -> Any:
    if is_typed:
        return arguments, *keywords.items(), *map(type, (*arguments, *keywords.values()))
    if len(arguments) == 1 and not keywords and type(arguments[0]) in (int, str):
        return arguments[0]  # so CPython tells 1 from 1.0 and True
    return arguments, *keywords.items()


def _cached(function: Any, limit: int | None, is_typed: bool, info: Any) -> Any:
    """``lru_cache`` without its counts of hits, which would make the states endless."""
    results: dict[Any, Any] = {}
    is_pure = is_stdlib(getattr(function, "__module__", None))

    def wrapper(*arguments: Any, **keywords: Any) -> Any:
        if is_pure:
            return function(*arguments, **keywords)
        key = _cache_key(arguments, keywords, is_typed)
        # A hit moves to the end, so that the first entry is the least recently used.
        result = results[key] = results.pop(key) if key in results else function(*arguments, **keywords)
        if limit is not None and len(results) > limit:
            del results[next(iter(results))]
        return result

    def cache_info() -> Any:
        current().world.assumptions.add(departures.CACHE_COUNTS)
        return info(0, 0, limit, len(results))

    vars(wrapper).update(cache_clear=results.clear, cache_info=cache_info)
    return wrapper


def _at_exit(function: Any, *arguments: Any, **keywords: Any) -> Any:
    if not callable(function):
        raise TypeError("the first argument must be callable")
    if current().process is not None:
        current().exit_handlers.append((function, arguments, keywords))
    return function


def _not_at_exit(function: Any) -> None:
    current().exit_handlers = [handler for handler in current().exit_handlers if handler[0] != function]


def _set_zone() -> None:
    modules = of_process().process.modules
    zone = modules.import_module("os").environ.get("TZ")
    if zone is None:
        current().world.assumptions.add(departures.UTC)
    vars(modules.import_module("time")).update(set_zone("UTC" if zone is None else zone))


def _change_variable(name: str | bytes, value: str | bytes | None = None) -> None:
    """``os.environ`` calls this just before it changes its own copy, which is the only one here."""
    name = os.fsencode(name)
    value = None if value is None else os.fsencode(value)
    if b"=" in name or b"\0" in name + (value or b""):
        raise ValueError("illegal environment variable name or value")


def _let_others_run(hook: Any) -> None:
    """Stands for ``sys.settrace``, which a new thread calls just before ``run``: its starter may go on first."""
    if hook is _let_others_run:
        current().suspend(None)
    elif hook is not None:
        current().world.assumptions.add(departures.NO_TRACING)


BUILTINS: dict[str, Any] = {
    "print": _print,
    "id": address_of,
    "locals": _locals,
    "input": read_line,
    "exit": sys.exit,
    "quit": sys.exit,
}
BUILTINS |= {"hash": traits.salted_hash, **OBSERVERS, **finalizers.TRACKERS}

VIRTUAL: dict[str, dict[str, Any]] = {
    "_functools": {"_lru_cache_wrapper": _cached},
    "_interpqueues": {"_register_heap_types": _nothing},
    "_random": {"Random": entropy.Random},
    "_signal": {
        "signal": signals.set_handler,
        "getsignal": signals.get_handler,
        "raise_signal": signals.raise_signal,
        "set_wakeup_fd": signals.set_wakeup,
        "default_int_handler": signal.default_int_handler,
        "siginterrupt": _nothing,
        "pause": signals.pause,
        "valid_signals": lambda: set(signals.NUMBERS),
    },
    "_socket": SOCKET,
    "_thread": THREAD,
    "atexit": {"register": _at_exit, "unregister": _not_at_exit},
    "fcntl": FCNTL,
    "grp": users.GRP,
    "pwd": users.PWD,
    "_sqlite3": dict.fromkeys(("register_adapter", "register_converter"), _nothing),
    "_warnings": {"warn": _nothing},
    "faulthandler": dict.fromkeys(("enable", "disable", "is_enabled", "register", "unregister"), _nothing),
    "posix": {
        **dict.fromkeys(("sendfile", "copy_file_range", "pidfd_open"), _unsupported),
        **{name: refusal(f"os.{name}", *_SUBPROCESS) for name in ("fork", "forkpty", "posix_spawn", "posix_spawnp")},
        **FILES,
        **users.IDENTITY,
        "lockf": lock_section,
        **{name: getattr(os, name) for name in ("fspath", "strerror", "terminal_size")},
        **dict.fromkeys(("putenv", "unsetenv"), _change_variable),
        "register_at_fork": _nothing,
        **dict.fromkeys(("getppid", "cpu_count"), _assuming(departures.HOST_FACTS, lambda: 1, only_own=False)),
        "_exit": lambda status: of_process().process.exit.begin(status),
        "abort": lambda: of_process().process.exit.begin(128 + signal.SIGABRT),
        "confstr": _assuming(departures.HOST_FACTS, lambda name: ""),
        "getpid": traits.getpid,
        "kill": pids.kill,
        "sched_getaffinity": _assuming(departures.HOST_FACTS, lambda pid: {0}, only_own=False),
        "sysconf": _assuming(departures.HOST_FACTS, lambda name: 1024),
        "uname": lambda: os.uname_result(("Linux", hosts.host_name() if current().process else "", "", "", "")),
        "urandom": entropy.urandom,
    },
    "readline": dict.fromkeys(("set_completer", "parse_and_bind"), _nothing),
    "select": SELECT,
    "time": {"tzset": _set_zone, **TIME},
}
"""The functions and classes of virtual modules. Their constants are the real ones."""
gaps.register(VIRTUAL)


class _ForeignLibrary:
    """A library of ``ctypes``. It is never loaded: its clocks, files and sockets would be real."""

    def __init__(self, name: Any = None, *options: Any, **keywords: Any) -> None:
        self._name = name

    def __getattr__(self, name: str) -> Any:
        if name.startswith("__"):
            raise AttributeError(name)
        return vars(self).setdefault(name, refusal(f"ctypes ({name})", *COMPILED))

    __getitem__ = __getattr__


class _ForeignLibraries:
    LoadLibrary = __getattr__ = __getitem__ = _ForeignLibrary


REPLACED: dict[str, dict[str, Any]] = {
    "ctypes": {
        **dict.fromkeys(("CDLL", "PyDLL"), _ForeignLibrary),
        **dict.fromkeys(("cdll", "pydll"), _ForeignLibraries()),
        "pythonapi": _ForeignLibrary(),
    },
    "ctypes.util": {"find_library": lambda name: f"lib{name}.so"},
    "gc": finalizers.GC,
    "itertools": {"count": _Count, "cycle": _Cycle},
    "marshal": {
        "dump": lambda value, /, *arguments, **options: marshal.dump(unobserved(value), *arguments, **options),
        "dumps": lambda value, /, *arguments, **options: marshal.dumps(unobserved(value), *arguments, **options),
    },
    "psutil": {"pid_exists": pids.pid_exists},
    "ssl": SSL,
    "sys": {
        **dict.fromkeys(("stdout", "stderr", "__stdout__", "__stderr__"), CONSOLE),
        **dict.fromkeys(
            ("addaudithook", "setprofile", "setrecursionlimit"), _assuming(departures.NO_TRACING, _nothing)
        ),
        "setswitchinterval": _nothing,
        **dict.fromkeys(("stdin", "__stdin__"), TERMINAL),
        "set_asyncgen_hooks": set_generator_hooks,
        "settrace": _let_others_run,
        **LAZY_SETTINGS,
        "audit": _nothing,  # the checker's hooks are for real events
    },
    "warnings": {
        **dict.fromkeys(("warn", "resetwarnings", "_deprecated"), _nothing),
        **dict.fromkeys(("simplefilter", "filterwarnings"), _filter_warnings),
        "catch_warnings": _CatchWarnings,
    },
}
"""What a program's copy of a shared module has instead."""
gaps.register(REPLACED | {"builtins": BUILTINS})

REBOUND = {
    "codecs": ("open",),
    "inspect": (
        *("getfile", "getmodule", *ANNOTATION_READERS),
        *("findsource", "getsource", "getsourcefile", "getsourcelines"),
    ),
    "tokenize": ("open",),
    **dict.fromkeys(("annotationlib", "typing", "typing_extensions"), ANNOTATION_READERS),
}
"""Functions of shared modules that open files or read ``sys.modules``, and are given those of the program."""


def _uncaught(error: BaseException | None) -> None:
    """An exception that ends a thread or a callback is a model error, unless the network may have caused it."""
    if isinstance(error, Exception) and not isinstance(error, OSError):
        current().shut_down(error)
    if isinstance(error, OSError):
        print(f"a thread or task ends with {error!r}")


def _adjust_contextlib(contextlib: Any) -> None:
    def leave(self: Any, kind: Any, error: Any, traceback: Any) -> Any:
        if is_suppressed := exact(self, kind, error, traceback):
            note_swallowed(error, sys._getframe(1))
        return is_suppressed

    exact = contextlib.suppress.__exit__
    contextlib.suppress.__exit__ = leave


def _adjust_threading(threading: Any) -> None:
    threading._counter = lambda: 1  # numbered names would make the states endless
    name = threading.Thread.name
    threading.Thread.name = name.getter(_assuming(departures.THREAD_NAMES, name.fget))
    threading._trace_hook = _let_others_run
    threading.excepthook = lambda arguments: _uncaught(arguments.exc_value)
    threading.Thread.__hash__ = lambda self: 0


def _adjust_event_loop(events: Any) -> None:
    async def resolve(loop: Any, host: Any, port: Any, **options: Any) -> Any:
        executor = loop._default_executor
        if executor is not None and (executor._shutdown or len(executor._threads) >= executor._max_workers):
            return await in_executor(loop, host, port, **options)  # it may have to wait for another job
        current().world.assumptions.add(departures.INSTANT_RESOLVER)
        return events.socket.getaddrinfo(host, port, **options)

    in_executor = events.BaseEventLoop.getaddrinfo
    adjust_timers(events)
    events.BaseEventLoop.getaddrinfo = resolve
    events.BaseEventLoop.default_exception_handler = lambda loop, context: _uncaught(context.get("exception"))
    events.math = SimpleNamespace(ulp=lambda now: 0)  # from Python 3.15 on, it asks how exact the time is
    events.tasks._task_name_counter = lambda: 1
    events.tasks.Task.get_name = _assuming(departures.THREAD_NAMES, events.tasks.Task.get_name)
    events.futures.Future.__hash__ = lambda self: 0  # the order of a set of tasks does not depend on addresses


def _adjust_random(random: Any) -> None:
    weighted = random.Random.choices

    def choices(self: Any, population: Any, weights: Any = None, *, cum_weights: Any = None, k: int = 1) -> Any:
        if self._generator is not None:
            return weighted(self, population, weights, cum_weights=cum_weights, k=k)

        weights = None if weights is None else [*weights]
        weighted(self, population, weights, cum_weights=cum_weights, k=0)  # raises if the weights are invalid
        if cum_weights is not None:
            weights = [after - before for before, after in pairwise([0, *cum_weights])]
        if weights is not None:
            population = [population[index] for index, weight in enumerate(weights) if weight > 0]
        return [self.choice(population) for _ in range(k)]

    def uniform(a: Any, b: Any) -> Any:
        is_known = a == b and random._inst._generator is None
        return a + 0.0 if is_known else random._inst.uniform(a, b)

    random.uniform = uniform
    random.Random._randbelow = random.SystemRandom._randbelow = entropy.below
    random.SystemRandom.random = entropy.Random.random
    random.SystemRandom.getrandbits = entropy.Random.getrandbits
    random.Random.choices = choices
    random.choices = random._inst.choices


def _adjust_uuid(uuid: Any) -> None:
    def uuid1(node: int | None = None, clock_seq: int | None = None) -> Any:
        """The time is drawn, since real processes do not read the clock in the same 100 ns."""
        drawn = uuid.UUID(bytes=entropy.urandom(16))
        sequence = drawn.clock_seq if clock_seq is None else clock_seq & 0x3FFF
        address = uuid.getnode() if node is None else node
        return uuid.UUID(fields=(*drawn.fields[:3], *divmod(sequence, 256), address), version=1)

    uuid.getnode = hosts.hardware_address
    uuid.uuid1 = uuid1


def _adjust_backoff(retry: Any) -> None:
    """redis-py backs off from 20 ms on, which would become the tick of everything. Short waits add up to ticks."""

    def sleep(seconds: float) -> Any:
        world = current().world
        world.assumptions.add(departures.REDIS_BACKOFF)
        earlier = _backed_off(sys._getframe(1).f_locals)
        ticks = round((earlier + seconds) * 1000 / world.tick) - round(earlier * 1000 / world.tick)
        return exact(ticks * world.tick / 1000)

    exact = retry.sleep
    retry.sleep = sleep


def _backed_off(variables: Any) -> float:
    """Return the sum of the earlier waits of ``call_with_retry``. To keep it would add states."""
    backoff = copy(variables["self"]._backoff)
    backoff.reset()
    return float(sum(max(backoff.compute(failures), 0) for failures in range(1, variables["failures"])))


def _refuse_subprocesses(cls: str, method: str) -> Callable[[Any], None]:
    """Refuse where the user would look, and not at the first pipe on the way."""
    return lambda module: setattr(getattr(module, cls), method, refusal(f"{module.__name__}.{cls}", *_SUBPROCESS))


ADJUSTMENTS: dict[str, Callable[[Any], None]] = {
    "_pyio": adjust_streams,
    "asyncio.base_events": _adjust_event_loop,
    "concurrent.futures._base": lambda module: setattr(module.Future, "__hash__", lambda self: 0),
    "concurrent.futures.thread": lambda module: setattr(module.ThreadPoolExecutor, "_counter", int),
    "concurrent.futures.process": _refuse_subprocesses("ProcessPoolExecutor", "__init__"),
    **KAZOO,
    **PACKAGES,
    "logging": adjust_logging,
    "multiprocessing.pool": _refuse_subprocesses("Pool", "_setup_queues"),
    "multiprocessing.process": _refuse_subprocesses("BaseProcess", "start"),
    "subprocess": _refuse_subprocesses("Popen", "_get_handles"),
    "pathlib._os": adjust_copying,
    "platform": hosts.adjust_platform,
    "psycopg.waiting": drivers.adjust_waiting,
    "sqlalchemy.util.concurrency": drivers.adjust_concurrency,
    **PYDANTIC,
    **TWINS,
    "random": _adjust_random,
    "redis.backoff": lambda module: setattr(module, "random", SimpleNamespace(random=lambda: 1, uniform=max)),
    **dict.fromkeys(("redis.retry", "redis.asyncio.retry"), _adjust_backoff),
    "selectors": adjust_selectors,
    "shutil": adjust_shutil,
    "contextlib": _adjust_contextlib,
    "threading": _adjust_threading,
    "uuid": _adjust_uuid,
    "weakref": finalizers.adjust_weakref,
}
"""Called once a module is imported."""
