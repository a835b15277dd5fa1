"""Each template has the real result at least once, and the templates reach what ``departures.py`` calls exact."""

import sys
from functools import reduce
from pathlib import Path
from types import CodeType

from conclave.systems.actors.rewriting import HIDDEN
from conclave.systems.programs.departures import DEPARTURES, Treatment
from conclave.systems.programs.loading.library import ACCELERATORS
from tests.systems.programs.comparisons import (
    asyncio_scripts,
    file_scripts,
    library_scripts,
    socket_scripts,
    thread_scripts,
)
from tests.systems.programs.comparisons.scripts import Step

NOT_COMPARED = {
    "they end the process: see test_recovery.py": "posix: _exit abort",
    "they wait forever, need a terminal, or are refused": "_signal: pause; posix: getlogin; _thread: interrupt_main",
    "they do nothing": "faulthandler: disable enable is_enabled register unregister; "
    "readline: parse_and_bind set_completer",
    "only subinterpreters call it": "_interpqueues: _register_heap_types",
    "they need Redis 8.4: see test_redis_conditions.py": "fakeredis: delex digest",
    "they run before or after a script": "_thread: _get_main_thread_ident _shutdown",
    "the real processes have no installed packages: see test_sweep.py, test_imports.py, test_stores.py and "
    "test_psycopg.py": "importlib.metadata: FastPath.__new__ FastPath.search PathDistribution.entry_points version; "
    "http.cookiejar: CookieJar.add_cookie_header CookieJar.make_cookies; "
    "requests.sessions: sys.modules.Response.elapsed timedelta; pydantic._internal._type_refs: _namesakes id; "
    "pydantic._internal._generate_schema: GenerateSchema._handlers; psycopg.pq.pq_ctypes: libpq.py; "
    "psycopg.waiting: waiting.py",
    "the real processes have no proxies: see test_known_steps.py": "urllib.request: getproxies getproxies_environment",
    "they are only read from the code": "typing_extensions: get_annotations get_type_hints; "
    "importlib_metadata: FastPath.__new__ FastPath.search PathDistribution.entry_points version; "
    "kazoo.protocol.connection: ConnectionHandler._xid; opentelemetry.context: create_key; runpy: compile",
}
"""What no generated script reaches, in the form of ``Departure.patches``, by the reason."""


def scripts():
    """Yield each state machine with some lines of setting up, and lines from its templates."""
    opening = [*file_scripts.OPENING]
    for templates in (file_scripts.NAMES, file_scripts.DESCRIPTORS, file_scripts.STREAMS, file_scripts.LOCKS):
        yield file_scripts.PrivateFiles, [*opening, *templates.simplest()]

    for kind in socket_scripts.SELECTORS:
        lines = [line.replace("$", "a") for line in (*socket_scripts.ANY_SOCKET.simplest(), "$ = $.dup()")]
        yield socket_scripts.Pair, [f"selector = selectors.{kind}()", "a, b = socket.socketpair()", *lines]

    for templates in thread_scripts.AT_ONCE.values():
        yield thread_scripts.Threads, templates.simplest()
    yield asyncio_scripts.Asyncio, ["open_loop()", *map(asyncio_scripts.in_loop, asyncio_scripts.TASKS.simplest())]
    for templates in library_scripts.KINDS:
        yield library_scripts.Library, [*library_scripts.OPENING, *templates.simplest()]


def names_in(patches):
    groups = (group.partition(": ") for group in patches.split("; "))
    return {(module, name) for module, _, names in groups for name in names.split()}


def codes_of(member):
    """Return the code of a function or of the methods of a class. A constant or a function in C has none."""
    members = [one for cls in member.__mro__ for one in vars(cls).values()] if isinstance(member, type) else [member]
    codes = (getattr(getattr(one, "__func__", one), "__code__", None) for one in members)
    return {code for code in codes if isinstance(code, CodeType)}


def is_reached(modules, module, name, called):
    if module == "twins":
        twin = "_pyio" if name == "_io" else ACCELERATORS[name].rpartition(".")[2]
        return any(twin in code.co_filename for code in called)
    if module in ("fakeredis", "lua"):
        scripts = Path(__file__).with_name("redis_scripts.py").read_text()
        return (name.upper() if module == "fakeredis" else name) in scripts
    if module not in modules:
        return False
    if module == "builtins" and not hasattr(modules[module], name):
        name = HIDDEN + name
    codes = codes_of(reduce(lambda owner, part: getattr(owner, part, None), name.split("."), modules[module]))
    return not codes or not codes.isdisjoint(called)


def test_what_is_called_exact_is_compared(bench):
    called = set()
    for machine, lines in scripts():
        steps = [Step(0, 0, line) for line in lines]
        tracer = sys.gettrace()
        sys.settrace(lambda frame, event, argument: called.add(frame.f_code))
        try:
            difference = bench.difference(machine.sample, 1, False, steps)
        finally:
            sys.settrace(tracer)
        assert difference is None, f"\n{difference}"
        assert "NameError" not in bench.last_results, "a template is misspelled"

    exact = names_in("; ".join(one.patches for one in DEPARTURES if one.treatment is Treatment.EXACT))
    missed = {
        (module, name) for module, name in exact if not is_reached(bench.virtual.modules.loaded, module, name, called)
    }
    if sys.version_info[:2] == (3, 14):  # other versions call other functions
        assert missed == names_in("; ".join(NOT_COMPARED.values()))
