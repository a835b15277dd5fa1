"""``departures.py`` is complete, and each departure in use is exact, explored, or marks the verdict."""

import ast
import json
import re
import sys
from decimal import Decimal
from pathlib import Path
from types import SimpleNamespace

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from conclave import PostgresServer, RedisServer, ZooKeeperServer, check
from conclave.loading.find_model import find_model
from conclave.systems.actors.rewriting import HIDDEN
from conclave.systems.programs import departures
from conclave.systems.programs.departures import DEPARTURES, Treatment
from conclave.systems.programs.drivers import hooks
from conclave.systems.programs.loading import at_import, library
from tests.editing import edited
from tests.random_cases import large, middle
from tests.systems.programs.program_files import write_program
from tests.systems.programs.real_postgres import LOG_IN, request

SOURCES = [path for path in Path(departures.__file__).parent.rglob("*.py") if path.name != "departures.py"]


class Recorder:
    """Stands for any module, and notes the path of each attribute or item that is assigned."""

    def __init__(self, assigned, path=()):
        vars(self).update(assigned=assigned, path=path)

    def __getattr__(self, name):
        return Recorder(self.assigned, (*self.path, name))

    def __setattr__(self, name, value):
        self.assigned.add(".".join((*self.path, name)))

    def __setitem__(self, key, value):
        self.assigned.add(".".join(self.path))

    def __getitem__(self, key):
        return self

    def __call__(self, *arguments):
        return self

    def __iter__(self):
        return iter(())

    def keys(self):
        return ()

    def __mro_entries__(self, bases):
        return ()


def patched_in_redis():
    """Return the commands that are not left to fakeredis, and the members of Lua that are assigned."""
    servers = Path(departures.__file__).parent / "servers"
    cases = [
        node
        for node in ast.walk(ast.parse((servers / "redis_commands.py").read_text()))
        if type(node) is ast.MatchValue
    ]
    lua = re.findall(r"(?m)^([\w., ]+) = (?:function|nil)", (servers / "redis_coverage.py").read_text())
    commands = {("fakeredis", case.value.value.split()[0]) for case in cases}
    return commands | {("lua", name) for names in lua for name in names.split(", ")}


def patched_names(monkeypatch):
    tables = [library.VIRTUAL, library.REPLACED, library.REBOUND, hooks.REFUSED, {"builtins": library.BUILTINS}]
    members = {(module, name) for table in tables for module, names in table.items() for name in names}
    patched = {(module, name.removeprefix(HIDDEN)) for module, name in members if not re.fullmatch("__.*__", name)}
    patched |= {(module, name) for module, name in members if name.startswith("__std")}
    patched -= {(module, name) for module, name in members if module == "select" and name.isupper()}  # constants

    monkeypatch.setattr(hooks, "_execute_within", lambda module, file: module.assigned.add(file))
    for module, adjust in library.ADJUSTMENTS.items():
        assigned = set()
        adjust(Recorder(assigned))
        assert assigned, f"the adjustment of {module} patches in a way that this test does not see"
        patched |= {(module, name) for name in assigned}

    patched |= {("twins", name) for name in (*library.ACCELERATORS, "_io")}
    patched |= {("at import", name) for name in at_import._INDIFFERENT}
    patched |= patched_in_redis()

    spec = SimpleNamespace(name="psycopg.pq.pq_ctypes", loader=SimpleNamespace())
    hooks.redirect(spec)
    return patched | {(spec.name, Path(spec.origin).name)}


@pytest.mark.quick
def test_the_table_has_exactly_what_is_patched(monkeypatch):
    groups = [group.partition(": ") for departure in DEPARTURES for group in departure.patches.split("; ")]
    listed = {(module, name) for module, _, names in groups for name in names.split()}
    patched = patched_names(monkeypatch)
    assert not patched - listed
    if sys.version_info[:2] == (3, 14):  # the modules in C have other members in other versions
        assert not listed - patched


@pytest.mark.quick
def test_verdicts_name_only_lines_of_the_table_and_each_of_them():
    texts = {path.name: path.read_text() for path in SOURCES if "assum" in path.read_text()}
    for name, text in texts.items():
        for call in (node for node in ast.walk(ast.parse(text)) if isinstance(node, ast.Call)):
            if re.search(r"(assumptions|doubts)\.(add|update)$|\bassume$", ast.unparse(call.func)):
                argument = ast.unparse(call.args[0])
                assert "departures." in argument or argument in ("departure", "result.assumptions"), name

    used = {name for path in SOURCES for name in re.findall(r"\bdepartures\.([A-Z_]+)\b", path.read_text())}
    marking = {one.text for one in DEPARTURES if one.treatment in (Treatment.NAMED, Treatment.UNKNOWN)}
    constants = [getattr(departures, name) for name in used]
    assert {getattr(constant, "text", constant) for constant in constants} == marking


def test_a_named_departure_says_what_a_user_can_do(tmp_path):
    """It names a parameter or a remedy, or says what the program must not depend on."""
    lines = [one.text for one in DEPARTURES if one.treatment is Treatment.NAMED]
    assert not [line for line in lines if not re.search(r"\)$|last_tick=|depends on|needs only", line)]
    parameters = find_model(str(write_program(tmp_path, "pass", "", "")))(n=1)._tables.behavior.config.values
    for name in re.findall(r"see (\w+)=", " ".join(lines)):
        assert name in parameters


@pytest.mark.parametrize("server", [middle(RedisServer), middle(PostgresServer), ZooKeeperServer])
def test_a_verdict_names_what_a_server_simplifies(tmp_path, server):
    pytest.importorskip({RedisServer: "fakeredis", PostgresServer: "pglast"}.get(server, "conclave"))
    line = getattr(departures, f"{server.__name__.removesuffix('Server').upper()}_ALONE").line
    members = f"store = Party('store', actor=conclave.{server.__name__})"
    assert line in run(tmp_path, "time.sleep(1); self.leader = 0", members, "import conclave", n=1).assumptions


@pytest.mark.middle
@pytest.mark.parametrize("ports", [(7000,), (0,), (7000, 7001), (7000, 0), (0, 0)], ids=str)
def test_a_verdict_says_that_the_ports_of_a_process_are_not_told_apart(tmp_path, ports):
    main = f"""
    servers = [socket.create_server(("", port)) for port in {ports}]
    client = socket.create_connection(("localhost", servers[0].getsockname()[1]))
    self.leader = 0
    time.sleep(1)
    """
    assert (departures.ANY_PORT.line in run(tmp_path, main, top="import socket", n=1).assumptions) == (len(ports) > 1)


def run(directory, main, members="", top="", checked="uniqueness", **parameters):
    path = write_program(directory, main, top, members)
    return check(str(path), properties=checked, engine="explorer", **{"n": 2} | parameters)


def outcome(result):
    assert result.verdict("no model error").outcome.value != "model error", result.verdicts[0].reason
    return result.verdicts[-1].outcome.value


USES = """
import contextlib, functools, io, logging, os, pickle, socket, sys, threading, warnings
def load(data):
    with contextlib.suppress(Exception): pickle.loads(data)
def flood():
    with socket.socket(type=socket.SOCK_DGRAM) as one:
        one.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1024)
        one.bind(("", 0))
        for _ in range(3): one.sendto(b"x", one.getsockname())
"""


@pytest.mark.parametrize(
    ("call", "departure"),
    [
        ("logging.warning('x')", departures.LOGGING),
        middle("warnings.simplefilter('error')", departures.WARNINGS),
        middle("os.cpu_count()", departures.HOST_FACTS),
        middle("threading.current_thread().name", departures.THREAD_NAMES),
        middle("functools.cache(abs).cache_info()", departures.CACHE_COUNTS),
        middle("socket.gethostbyname('node0')", departures.HOST_NAMES),
        middle("int(time.time())", departures.FIXED_DATE),
        middle("sys.stdout = io.StringIO(); print(1)", departures.REDIRECTED_OUTPUT),
        middle("load(b'?')", departures.INVALID_PICKLES),
        middle("flood()", departures.UNLIMITED_DATAGRAMS),
    ],
)
@pytest.mark.usefixtures("short_audit")
def test_a_departure_is_named_only_if_it_is_used(tmp_path, call, departure):
    main = f"if self.n == 2: {call}\ntime.sleep(1); self.leader = 0"
    assert [departure.line in run(tmp_path, main, top=USES, n=n).assumptions for n in (1, 2)] == [False, True]


HOOKS = """
import logging
def effects(statement):
    seen = []
    class Own(logging.Handler):
        def emit(self, record): seen.append(record.getMessage())
    log = logging.Logger("app", logging.WARNING)
    try: exec(statement, {"log": log, "Own": Own, "seen": seen})
    except (KeyError, TypeError) as error: seen.append(type(error).__name__)
    return seen
"""
LOGS = [
    "log.error('x', extra={'name': 1})",
    "log.info('x', extra={'name': 1})",
    "log.error('x', extra={'lock': 1})",
    "log.error('x', flush=True)",
    "log.addHandler(Own()); log.info('a'); log.error('b%d', 1)",
    "log.addHandler(Own(50)); log.error('a')",
    "log.addFilter(lambda record: seen.append(record.levelno)); log.error('a')",
]


def test_logging_has_the_effects_of_the_real_one(tmp_path):
    real = {}
    exec(HOOKS, real)
    calls = "\n".join(f"def case{k}(log, Own, seen): {statement}" for k, statement in enumerate(LOGS))
    top = edited(HOOKS, 'exec(statement, {"log": log, "Own": Own, "seen": seen})', "statement(log, Own, seen)") + calls
    checks = [f"assert effects(case{k}) == {real['effects'](statement)}" for k, statement in enumerate(LOGS)]
    assert outcome(run(tmp_path, "\n".join([*checks, "self.leader = 0"]), top=top, n=1)) == "holds"


@pytest.mark.parametrize("greatest", [10_000, middle(2**31)])
def test_both_ends_of_a_wide_range_are_tried(tmp_path, greatest):
    main = f"if random.randint(7, {greatest}) == (7, {greatest})[self.me]: self.leader = self.me"
    assert outcome(run(tmp_path, main, top="import random")) == "violated"


@pytest.mark.parametrize(("options", "expected"), [middle(19, "holds"), (20, "violated")])
def test_random_options_lets_each_value_of_a_range_be_tried(tmp_path, options, expected):
    main = "time.sleep(1)\nif random.randint(1, 20) == 7 or self.me == 0: self.leader = self.me"
    result = run(tmp_path, main, top="import random", random_options=options)
    assert outcome(result) == expected
    assert (departures.ENDS_OF_RANGES.line in result.assumptions) == (expected == "holds")


@pytest.mark.parametrize(("wait", "expected"), [(0.002, "unknown"), middle(1, "holds")])
def test_a_long_loop_of_requests_marks_the_verdict(tmp_path, wait, expected):
    main = f"time.sleep({wait}); self.leader = 0\nfor _ in range(120): os.path.exists('/var/lock/a')"
    result = run(tmp_path, main, "shared = '/var/lock'", "import os", n=1)
    assert outcome(result) == expected
    assert "requests in a row" in " ".join([result.verdicts[-1].reason or "", *result.assumptions])


@pytest.mark.parametrize(("workers", "expected"), [(1, "violated"), middle(2, "holds")])
def test_asyncio_resolves_a_name_in_its_executor(tmp_path, workers, expected):
    main = f"""
    async def resolve():
        loop = asyncio.get_running_loop()
        loop.set_default_executor(ThreadPoolExecutor({workers}))
        job = loop.run_in_executor(None, time.sleep, 2)
        await loop.getaddrinfo("node0", 80)
        self.leader = 0
        await job
    asyncio.run(resolve())
    """
    top = "import asyncio\nfrom concurrent.futures import ThreadPoolExecutor"
    assert outcome(run(tmp_path, main, "leader_within = 1", top, "leader_within", n=1)) == expected


def test_the_import_of_a_library_sees_the_settings_of_its_package(tmp_path):
    package = tmp_path / "site-packages" / "kit"
    package.mkdir(parents=True)
    (package / "__init__.py").write_text("")
    (package / "settings.py").write_text("OWNER = None")
    (package / "lock.py").write_text("from kit import settings\nOWNER = settings.OWNER")
    main = f"""
    sys.path.append({str(package.parent)!r})
    from kit import settings
    settings.OWNER = self.me
    from kit import lock
    self.leader = lock.OWNER; time.sleep(1)
    """
    assert outcome(run(tmp_path, main, top="import sys")) == "violated"


@pytest.mark.parametrize(("limit", "expected"), [middle(2, "violated"), middle(3, "holds")])
def test_short_backoffs_of_redis_py_add_up(tmp_path, limit, expected):
    pytest.importorskip("redis")
    main = """
    from redis.backoff import ConstantBackoff
    from redis.retry import Retry
    try: Retry(ConstantBackoff(0.3), 10, (ValueError,)).call_with_retry(lambda: int("x"), lambda error: None)
    except ValueError: self.leader = 0
    time.sleep(1)
    """
    result = run(tmp_path, main, f"leader_within = {limit}", checked="leader_within", n=1)
    assert outcome(result) == expected


@pytest.mark.parametrize(("limit", "expected"), [middle(6, "violated"), middle(7, "holds")])
def test_retries_of_kazoo_have_their_jitter(tmp_path, limit, expected):
    pytest.importorskip("kazoo")
    main = """
    from kazoo.retry import ForceRetryError, KazooRetry, RetryFailedError
    def fail(): raise ForceRetryError
    try: KazooRetry(max_tries=2, delay=5, max_jitter=0.4, sleep_func=time.sleep)(fail)
    except RetryFailedError: self.leader = 0
    time.sleep(1)
    """
    result = run(tmp_path, main, f"leader_within = {limit}", checked="leader_within", n=1)
    assert outcome(result) == expected


def test_cjson_writes_fourteen_digits_and_escapes_slashes():
    coverage = pytest.importorskip("conclave.systems.programs.servers.redis_coverage")
    document = [1700000000123456, 1700000000123, 2.0, 0.1, 'a/"12345678901234567" é']
    expected = '[1.7000000001235e+15,1700000000123,2,0.1,"a\\/\\"12345678901234567\\" é"]'
    assert coverage.as_cjson(json.dumps(document, separators=(",", ":")).encode()) == expected.encode()


CENTS = st.integers(-(10**6), 10**6).map(lambda cents: Decimal(cents).scaleb(-2))


@settings(max_examples=30, derandomize=True, deadline=None)
@given(CENTS, CENTS, st.integers(2**53, 2**62))
def test_numeric_computes_in_decimal(a, b, long):
    pytest.importorskip("pglast")
    from conclave.systems.programs.servers.postgres import backend, clock, database

    truths = [
        f"({a}) + ({b}) = ({a + b})",
        f"({a}) * ({b}) = ({a * b})",
        f"{long}::numeric(20) + 1 > {long}::numeric",
        f"'v' || ({a})::numeric(9, 3) = 'v{a:.3f}'",
    ]
    columns = ", ".join(f"c{k} boolean" for k in range(len(truths)))
    script = f"CREATE TABLE t ({columns}); INSERT INTO t VALUES ({', '.join(truths)})"
    step = backend.step(database.State(), clock.Timing(0, 1000, 0, False), frozenset(), (), "set_up", script)
    assert [*step.tables["t"][0].values()] == [True] * len(truths)
    assert departures.POSTGRES_NUMERIC in step.assumptions


SESSION = """
from pg8000.native import Connection, InterfaceError
while True:
    try:
        self.database = Connection("app", startup_params={options!r})
        while not self.database.run("SELECT pg_try_advisory_lock(7)")[0][0]: time.sleep(1)
        self.leader = self.me
        while True: time.sleep(1); self.database.run("SELECT 1")
    except (InterfaceError, OSError):
        self.leader = self.database = None
        time.sleep(1)
"""


@pytest.mark.parametrize(
    ("options", "expected"),
    [
        ({}, "violated"),
        middle({"tcp_keepalives_idle": "1"}, "violated"),
        middle({"tcp_keepalives_idle": "1", "tcp_keepalives_interval": "1"}, "holds"),
        middle({"idle_session_timeout": "2s"}, "holds"),
    ],
)
@pytest.mark.usefixtures("short_audit")
def test_a_session_of_postgres_may_outlast_its_connection(tmp_path, options, expected):
    pytest.importorskip("pg8000")
    members = "store = Party('postgres', actor=PostgresServer); leader_within = 4"
    main = SESSION.format(options=options)
    result = run(tmp_path, main, members, checked="leader_within", n=1, partitions=1, held_writes=1)
    assert outcome(result) == expected
    if trace := result.verdicts[-1].trace:  # the server has not given the connection up itself
        timeouts = [one.step for one in trace.steps if one.step.rule == "connections_time_out"]
        assert all(step.arguments[0].value == 0 for step in timeouts)


def seconds_until_linux_gives_up(idle, interval, count, user_timeout):
    """The timer of keepalives to a machine that is off, as tcp(7) describes it, from the last traffic on."""
    elapsed = idle
    unanswered = 0
    while not (unanswered > 0 and 1000 * elapsed >= user_timeout if user_timeout else unanswered >= count):
        unanswered += 1
        elapsed += interval
    return elapsed


@settings(max_examples=30, derandomize=True, deadline=None)
@given(st.integers(1, 99), st.integers(0, 99), st.integers(0, 12), st.just(0) | st.integers(1, 200_000))
def test_keepalives_to_a_machine_that_is_off_take_as_long_as_in_linux(idle, interval, count, user_timeout):
    pytest.importorskip("pglast")
    from conclave.systems.programs.servers.postgres import database, settings

    session = database.Session()
    given = {"keepalives_idle": idle, "keepalives_interval": interval, "keepalives_count": count}
    for name, value in (given | {"user_timeout": user_timeout}).items():
        settings.change(session, f"tcp_{name}", str(value))
    expected = seconds_until_linux_gives_up(idle, interval or 75, count or 9, user_timeout)
    assert settings.keepalive(session, is_answered=False) == 1000 * expected


LASTING = """store = Party('postgres', actor=PostgresServer)
@invariant
def ends_soon(actors): return max(actors.store.deadlines(), default=0) <= 3000"""


@pytest.mark.parametrize(
    ("count", "crashes", "expected"), [middle(3, 1, "violated"), large(2, 1, "holds"), large(3, 0, "holds")]
)
def test_the_session_of_a_machine_that_vanishes_lasts_for_all_its_keepalives(tmp_path, count, crashes, expected):
    pytest.importorskip("pglast")
    keepalives = f"SET tcp_keepalives_idle = 1; SET tcp_keepalives_interval = 1; SET tcp_keepalives_count = {count}"
    data = LOG_IN + request(f"{keepalives}; SELECT pg_advisory_lock(7)")
    main = "self.link = socket.socket(); self.link.connect_ex(('postgres', 5432))\n"
    main += f"with contextlib.suppress(OSError): self.link.send({data!r})"
    result = run(tmp_path, main, LASTING, "import contextlib, socket", "ends_soon", n=1, partitions=1, crashes=crashes)
    assert outcome(result) == expected


OWN_SERVER = """
from urllib.request import urlopen

from conclave import HttpServer, Party, Program


class Grants(HttpServer):
    port = 8500

    def respond(self, request):
        self.assume("grants: {all} are given")
        return 200, True


class Node(Program):
    store = Party("store", actor=Grants)
    claims = ("uniqueness",)

    def main(self):
        with urlopen("http://localhost:8500/"):
            self.leader = 0
"""


def test_a_verdict_names_the_sentence_of_a_users_server(tmp_path):
    (path := tmp_path / "own_server.py").write_text(OWN_SERVER)
    verdict = check(str(path), n=2).verdict("uniqueness")
    assert verdict.is_proof and "grants: {all} are given" in [one.text for one in verdict.assumptions]
