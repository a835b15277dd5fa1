"""Programs as they are deployed: stopped by SIGTERM, on one machine or on several, and in some time zone."""

import datetime
import math
import socket
import time
from itertools import product

import pytest

from conclave import check, check_faults
from conclave.errors import ModelMistake
from conclave.systems.programs import departures
from conclave.systems.programs.servers.mentions import ZONE, mentions_in
from tests.random_cases import middle
from tests.systems.programs.one_process import Cases, functions
from tests.systems.programs.program_files import write_program

pytestmark = pytest.mark.usefixtures("short_audit")

IMPORTS = "import atexit, datetime, fcntl, os, platform, signal, socket, sys, threading, uuid"


def checked(directory, main, members="", claims=("uniqueness",), **parameters):
    path = write_program(directory, main, IMPORTS, f"claims = {claims}\n{members}")
    return check(str(path), **{"n": 2, "engine": "explorer", **parameters})


def outcome(result, name="uniqueness"):
    assert result.verdict("no model error").trace is None, result.verdict("no model error").reason
    return result.verdict(name).outcome.value


def assumes(result, departure):
    return any(departure.line in note for note in result.notes)


# SIGTERM

SHARED = "shared = '/var/lock'"
LOCK = """
{handler}
time.sleep(self.me)
try:
    while self.leader is None:
        try:
            os.mkdir("/var/lock/job")
            self.leader = self.me
        except FileExistsError:
            time.sleep(1)
    signal.pause()
finally:
    has_led, self.leader = self.leader is not None, None
    if {releases}:
        os.rmdir("/var/lock/job")
"""
EXITS = "signal.signal(signal.SIGTERM, lambda *_: sys.exit())"


@pytest.mark.parametrize("engine", ["explorer", middle("simulate")])
def test_a_standby_that_is_replaced_removes_the_lock_of_the_leader(tmp_path, engine):
    main = LOCK.format(handler=EXITS, releases="os.path.exists('/var/lock/job')")
    result = checked(tmp_path, main, SHARED, sigterms=1, restarts=1, engine=engine)
    assert outcome(result) == "violated"
    assert not result.warnings


@pytest.mark.parametrize(
    ("handler", "releases", "sigterms", "line"),
    [
        (EXITS, "True", 0, departures.NO_SIGTERM),
        middle(EXITS, "has_led", 1, departures.SIGNAL_POINTS),
        middle("signal.signal(signal.SIGINT, print)", "True", 1, departures.NO_OTHER_SIGNALS),
        middle("", "True", 1, None),
    ],
)
def test_a_verdict_says_which_handlers_have_run(tmp_path, handler, releases, sigterms, line):
    main = LOCK.format(handler=handler, releases=releases)
    result = checked(tmp_path, main, SHARED, sigterms=sigterms, restarts=sigterms)
    assert outcome(result) == "holds"
    for other in (departures.NO_SIGTERM, departures.SIGNAL_POINTS, departures.NO_OTHER_SIGNALS):
        assert assumes(result, other) == (other == line)


@pytest.mark.middle
@pytest.mark.parametrize("handler", ["", EXITS, "signal.signal(signal.SIGTERM, lambda *_: None)"])
def test_a_lock_of_the_kernel_passes_on(tmp_path, handler):
    main = (
        f"{handler}\nself.file = open('/var/lock/a', 'w'); fcntl.flock(self.file, fcntl.LOCK_EX)\nself.leader = self.me"
    )
    members = f"{SHARED}\nleader_within = 1"
    result = checked(tmp_path, main, members, ("uniqueness", "recovery"), sigterms=1, restarts=1, engine="auto")
    assert {outcome(result, name) for name in ("uniqueness", "recovery", "leader within")} == {"holds"}


@pytest.mark.middle
def test_a_parameter_of_a_program_sets_its_sigterms(tmp_path):
    main = "signal.signal(signal.SIGTERM, lambda *_: 1 / 0); assert self.sigterms == 2; self.leader = 0; time.sleep(1)"
    assert checked(tmp_path, main, "sigterms = Param(2)").verdict("no model error").reason.endswith("division by zero")


@pytest.mark.parametrize("name", ["sigterm", "machines"])
def test_a_program_cannot_give_a_built_in_name_another_meaning(tmp_path, name):
    with pytest.raises(ModelMistake, match=f"the name {name} belongs to Conclave"):
        checked(tmp_path, "time.sleep(1)", f"{name} = Param(2)")


@pytest.mark.middle
def test_the_table_of_faults_has_rows_for_a_program_with_a_handler(tmp_path):
    main = LOCK.format(handler=EXITS, releases="os.path.exists('/var/lock/job')")
    path = write_program(tmp_path, main, IMPORTS, f"claims = ('uniqueness',)\n{SHARED}")
    others = dict.fromkeys(("crashes", "pauses", "delays", "late_starts", "drift"), 0)
    table = check_faults(str(path), n=2, seconds=math.inf, **others)
    assert table.survived == ["no fault", "SIGTERM"]
    assert "uniqueness" in table.row("SIGTERM and restart").violated


# Machines

CALL = """
if self.me == 0:
    self.sock = socket.socket(type=socket.{kind})
    self.sock.bind(({bound!r}, 7000))
    self.leader = 0
    if self.sock.type == socket.SOCK_STREAM:
        return self.sock.listen()
    return self.sock.sendto(*self.sock.recvfrom(1))
time.sleep(1)
self.sock = socket.socket(type=socket.{kind})
try:
    self.sock.connect(({called!r}, 7000))
    if self.sock.type == socket.SOCK_DGRAM:
        self.sock.send(b"x"), self.sock.recv(1)
except OSError:
    self.leader = 1
"""


def really_reaches(bound, called):
    """A second address of loopback stands for that of the machine."""
    bound, called = (host.replace("node0", "127.0.0.2") for host in (bound, called))
    with socket.socket() as reservation:
        # Hold the port on all addresses, or else the call might reach another test's server, or the client itself.
        reservation.bind(("", 0))
        reservation.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        port = reservation.getsockname()[1]
        with socket.create_server((bound, port)), socket.socket() as client:
            return client.connect_ex((called, port)) == 0


CALLS = product(
    ["SOCK_STREAM", "SOCK_DGRAM"], ["auto", "one", "several"], ["localhost", "node0", ""], ["node0", "127.0.0.1"]
)


@pytest.mark.parametrize(
    ("kind", "machines", "bound", "called"), [call if k % 35 == 0 else middle(*call) for k, call in enumerate(CALLS)]
)
def test_a_call_reaches_what_it_really_reaches(tmp_path, kind, machines, bound, called):
    is_reached = (not bound or really_reaches(bound, called)) and (called == "node0" or machines != "several")
    result = checked(tmp_path, CALL.format(kind=kind, bound=bound, called=called), machines=machines)
    assert outcome(result) == ("holds" if is_reached else "violated")
    assert not is_reached or called == "node0" or assumes(result, departures.ONE_MACHINE)


@pytest.mark.middle
def test_a_call_to_the_wrong_node_is_named_or_refused(tmp_path):
    main = CALL.format(kind="SOCK_STREAM", bound="", called="node1")
    assert assumes(checked(tmp_path, main), departures.FOUND_BY_PORT)
    assert outcome(checked(tmp_path, main, machines="several")) == "violated"


BEAT = """
self.sock = socket.socket(type=socket.SOCK_DGRAM)
self.sock.setsockopt(socket.SOL_SOCKET, socket.SO_BROADCAST, 1)
self.sock.bind(("" if self.me else {source!r}, 7000 + self.me))
self.sock.settimeout(2)
try:
    if self.me:
        return self.sock.recv(1)
    self.leader = 0
    time.sleep(1)
    self.sock.sendto(b"x", ({target!r}, 7001))
except OSError:
    self.leader = self.me
"""


@pytest.mark.middle
@pytest.mark.parametrize(
    ("source", "target"), [*product(["127.0.0.1"], ["standby.example", "192.0.2.1", "<broadcast>"]), ("", "0.0.0.0")]
)
def test_a_local_datagram_stays_on_its_machine(tmp_path, source, target):
    """RFC 1122, 3.2.1.3."""
    main = BEAT.format(source=source, target=target)
    assert outcome(checked(tmp_path, main, machines="several")) == "violated"
    together = checked(tmp_path, main)
    assert outcome(together) == "holds" and assumes(together, departures.ONE_MACHINE)


@pytest.mark.middle
def test_a_verdict_for_one_machine_says_that_files_are_private(tmp_path):
    main = "open('/tmp/lock', 'x').close(); time.sleep(1)"
    assert assumes(checked(tmp_path, main, claims=(), machines="one"), departures.ONE_MACHINE)


OWNER = """
time.sleep(self.me)
{before}
try:
    os.mkdir("/var/lock/owner"), os.mkdir(f"/var/lock/{{{name}}}")
except FileExistsError:
    if not os.path.exists(f"/var/lock/{{{name}}}"):
        return
self.leader = self.me
"""
NAMES = [
    "socket.getfqdn()",
    "os.uname()[1]",
    "platform.system() + platform.node()",
    "platform.uname().node",
    "uuid.getnode()",
    "uuid.uuid1().hex[-12:]",
    "uuid.uuid1(uuid.getnode(), 5).bytes[8:].hex()",
    "__import__('concurrent.futures').futures.ThreadPoolExecutor().submit(socket.getfqdn).result()",
]


@pytest.mark.parametrize("name", ["socket.gethostname()", "uuid.uuid1().node", *map(middle, NAMES)])
def test_one_machine_has_one_name(tmp_path, name):
    main = OWNER.format(before="", name=name)
    apart = checked(tmp_path, main, SHARED)
    assert outcome(apart) == "holds" and assumes(apart, departures.SEVERAL_MACHINES)
    assert outcome(checked(tmp_path, main, SHARED, machines="one")) == "violated"


@pytest.mark.middle
@pytest.mark.parametrize(
    "meeting",
    [
        "self.s = socket.create_connection(('localhost', 70)) if self.me else socket.create_server(('', 70))",
        "os.path.exists('/proc/1000')",
    ],
)
def test_nodes_that_meet_on_one_machine_have_its_name(tmp_path, meeting):
    assert outcome(checked(tmp_path, OWNER.format(before=meeting, name="socket.gethostname()"), SHARED)) == "violated"


TAKE_PORT = """
def take(port):
    sock = socket.socket(type=socket.{kind})
    sock.setsockopt(socket.SOL_SOCKET, socket.{option}, 1)
    try:
        sock.bind(("127.0.0.1", port))
        {then}
        return sock
    except OSError:
        sock.close()
"""
USES = [("SOCK_STREAM", "sock.listen()"), ("SOCK_STREAM", ""), ("SOCK_DGRAM", "")]


@pytest.mark.middle
@pytest.mark.parametrize("option", ["SO_KEEPALIVE", "SO_REUSEADDR", "SO_REUSEPORT"])
@pytest.mark.parametrize(("kind", "then"), USES)
def test_a_port_of_one_machine_is_a_lock_if_it_really_is(tmp_path, kind, then, option):
    source = TAKE_PORT.format(kind=kind, option=option, then=then)
    real = {"socket": socket}
    exec(source, real)
    with real["take"](0) as first:
        if second := real["take"](first.getsockname()[1]):
            second.close()

    main = f"{source}\nwhile not (sock := take(7000)): time.sleep(1)\nself.sock, self.leader = sock, self.me"
    result = checked(tmp_path, main, claims=("uniqueness", "recovery"), machines="one", crashes=1)
    assert outcome(result) == outcome(result, "recovery") == ("violated" if second else "holds")


@pytest.mark.parametrize("host", ["f'node{k}'", middle("f'peer-{k}.example'")])
def test_addresses_of_peers_are_numeric(tmp_path, host):
    main = f"""
    mine, other = ({host} for k in (self.me, 1 - self.me))
    self.udp = socket.socket(type=socket.SOCK_DGRAM)
    self.udp.bind((mine, 7000))
    self.server = socket.create_server((mine, 7001))
    time.sleep(1)
    self.udp.sendto(b"x", (other, 7000))
    self.link = socket.create_connection((other, 7001))
    seen = [self.link.getpeername(), self.udp.recvfrom(1)[1], self.server.accept()[1]]
    [address] = {{socket.gethostbyname(other), socket.getaddrinfo(other, 1)[0][4][0], *(one[0] for one in seen)}}
    assert socket.inet_aton(address) and socket.gethostbyaddr(address)[0] == other
    self.leader = self.me
    """
    assert outcome(checked(tmp_path, main)) == "violated"


@pytest.mark.middle
def test_a_program_that_uses_none_of_this_gets_no_note(tmp_path):
    main = """
    import asyncio, http.server, logging
    logging.basicConfig(format="%(asctime)s"); logging.warning(platform.system())
    print(time.ctime())
    http.server.HTTPServer(("", 7000 + self.me), None).server_close()
    asyncio.run(asyncio.sleep(1))
    """
    notes = " ".join(checked(tmp_path, main, claims=()).notes)
    assert "assumed" in notes and not [
        word for word in ("machines=", "signal", "time zone", "IPv6") if word in notes
    ], notes


# Time zones and address families

CONVERSIONS = [
    "datetime.datetime(2020, 1, 1).timestamp()",
    "datetime.datetime.fromtimestamp(10**9)",
    "datetime.datetime.fromtimestamp(10**9, datetime.UTC)",
    "datetime.datetime(2020, 1, 1, tzinfo=datetime.UTC).timestamp()",
    "datetime.datetime(2020, 1, 1).astimezone()",
    "datetime.datetime(2020, 1, 1).strftime('%s')",
    "datetime.datetime(2020, 1, 1).strftime('%H')",
    "datetime.date.fromtimestamp(86_399)",
    "time.mktime(time.gmtime(10**9))",
    "time.ctime(0)",
    "time.gmtime(0)",
    "time.tzset(), time.localtime(0)",
]


def really_in_zone(zone, expression):
    try:
        with pytest.MonkeyPatch.context() as patch:
            patch.setenv("TZ", zone)
            time.tzset()
            return repr(eval(expression, {"datetime": datetime, "time": time}))
    finally:
        time.tzset()


@pytest.mark.parametrize("expressions", [CONVERSIONS, middle(["time.timezone"])])
def test_the_time_zone_is_named_if_it_really_matters(tmp_path, expressions):
    cases = Cases(tmp_path, "import datetime, time\n" + functions(f"return {one}" for one in expressions))
    for number, expression in enumerate(expressions, 1):
        cases.outcomes(number)
        matters = really_in_zone("UTC", expression) != really_in_zone("CET-1", expression)
        assert (departures.UTC in cases.world.departures_in_use()) == matters, expression


def test_each_use_of_ipv6_is_named(tmp_path):
    uses = [*product(["AF_INET", "AF_INET6"], ["bind", "connect"], ["", "localhost", "::", "::1"])]
    calls = (f"socket.socket(socket.{family}, socket.SOCK_DGRAM).{call}(({host!r}, 70))" for family, call, host in uses)
    cases = Cases(tmp_path, f"import socket\n{functions(calls)}")
    for number, (family, _, host) in enumerate(uses, 1):
        cases.outcomes(number)
        assert (departures.ONE_FAMILY in cases.world.assumptions) == (family == "AF_INET6" or ":" in host)


@pytest.mark.middle
def test_a_lookup_that_may_choose_ipv6_is_named(tmp_path):
    uses = [*product(["localhost", None, "127.0.0.1"], ["AF_UNSPEC", "AF_INET"], ["SOCK_STREAM", "SOCK_DGRAM"])]
    calls = [f"socket.getaddrinfo({host!r}, 70, socket.{family}, socket.{kind})" for host, family, kind in uses]
    tries_all = "socket.create_connection(('localhost', 70))"
    cases = Cases(tmp_path, f"import socket\n{functions([*calls, tries_all])}")
    named = [host != "127.0.0.1" and family == "AF_UNSPEC" for host, family, _ in uses]
    for number, is_named in enumerate([*named, False], 1):
        cases.outcomes(number)
        assert (departures.ONE_FAMILY in cases.world.assumptions) == is_named, number


@pytest.mark.parametrize("name", ["timezone", "altzone", "daylight", "tzname", "sleep"])
@pytest.mark.parametrize(
    "source", ["import os, time as t\nt.{}", "import time as _time\n_time.{}", "from time import (\n time,\n {},\n)"]
)
def test_a_constant_of_the_zone_is_noticed_under_any_import(tmp_path, source, name):
    file = tmp_path / "program.py"
    file.write_text(source.format(name) + "\nimport datetime\ndatetime.timezone.utc")
    assert (ZONE in mentions_in(str(file))) == (name != "sleep")
