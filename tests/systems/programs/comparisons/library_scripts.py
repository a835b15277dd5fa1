"""Generates scripts that call clocks, chance, logging and the twins of modules in C."""

from hypothesis.stateful import initialize, rule

from tests.systems.programs.comparisons.generation import Templates
from tests.systems.programs.comparisons.scripts import Script

WORDS = {
    "clock": ["time.monotonic()", "time.time()"],
    "reading": ["<clock>", "time.perf_counter()", "time.clock_gettime(time.CLOCK_BOOTTIME)", "<clock> - start"],
    "wall": ["REALTIME", "TAI"],
    "odd": [1, 0, -1, 1.5, None, "'1'", "math.nan", "math.inf", True],
    "wait": [0, -1, None, "'1'", "math.nan", "math.inf"],
    "stamp": [1_700_000_000, 0, -1.5, 1_711_846_799.75, 1_698_543_000, "1e18", "'1'"],
    "zone": ["'Europe/Rome'", "'UTC'", "'EST5EDT'"],
    "layout": ["'%F %T %Z %z'", "'%s'", "'%j %a %f'"],
    "moment": ["datetime.datetime.fromtimestamp(<stamp>, <tz>)", "datetime.datetime(2023, 10, 29, 2, 30, tzinfo=<tz>)"],
    "tz": ["UTC", None, "zoneinfo.ZoneInfo(<zone>)"],
    "iso": [
        *("'2024-01-02T03:04:05.5Z'", "'2024-01-02 03:04:05+01:00'", "'2024-01-02T03:04:05.123456789Z'"),
        *("'20240102'", "'2024-1-2'", "''", None, "b'2024-01-02'"),
    ],
    "chance": ["random", "random.SystemRandom()", "random.Random()"],
    "seeded": ["random.Random(<seed>)"],
    "seed": [1, 0, "'node0'", 2.5, "b'a'", "(1, 2)"],
    "logger": ["log", "logging.getLogger('app')", "logging.root"],
    "level": ["logging.WARNING", "logging.DEBUG", "logging.INFO", "logging.ERROR"],
    "record": [
        "'a'",
        "'%d', 1",
        "'%(k)s', {'k': 2}",
        "'a', extra={'term': 3}",
        "'a', extra={'name': 1}",
        "'a', end=''",
    ],
    "value": ["{'term': 1, 2: [None, 1.5]}", "'é\\n'", "math.nan", "2**70", "{1}", "{(1,): 2}", "b'a'", "Vote(1)"],
    "json": [
        "'{\"\\\\u0061\": [1, 2.0e1]}'",
        "''",
        "'{\"a\": 1}{'",
        "b'\"\\\\u00e9\"'",
        "'NaN'",
        "'\"\\\\u+0e9\"'",
        "'1\u0661'",
        None,
    ],
    "cut": [-1, -2, 2, 5],
    "number": [1, -1, 1.5, None, "'1'"],
    "signal": ["signal.SIGTERM", "signal.SIGINT", "signal.SIGKILL", "signal.SIGPIPE", 0],
    "handler": ["on_signal", "signal.SIG_IGN", "signal.SIG_DFL", None],
}
CLOCKS = Templates(
    """
start = time.monotonic()
time.sleep(0.002) or time.monotonic() - start >= 0.002
start <= time.monotonic() < start + LONG
time.time() > 1_600_000_000
time.monotonic() - start < -LONG
max(0, start - time.monotonic()), min(LONG, start + 2 * LONG - time.monotonic())
isinstance(<reading>, float), bool(<clock>), math.isfinite(<reading>)
<clock> + <odd> > 0
<clock> == <odd>
(<clock>, 1) < (math.inf, 0)
json.loads(json.dumps(start)) == start
pickle.loads(pickle.dumps(start)) == start == copy.deepcopy(start)
time.monotonic_ns() <= time.monotonic_ns(), type(time.time_ns())
abs(time.time_ns() / 1e9 - time.time()) < LONG
abs(datetime.datetime.now(<tz>).timestamp() - time.time()) < LONG
abs(time.clock_gettime(time.CLOCK_<wall>) - time.time()) < LONG
time.sleep(<wait>)
time.get_clock_info('monotonic').adjustable
""",
    WORDS,
)
CALENDARS = Templates(
    """
set_zone(<zone>)
time.timezone, time.altzone, time.daylight, time.tzname
time.gmtime(<stamp>)
time.localtime(<stamp>), time.localtime(<stamp>).tm_zone
time.mktime(time.localtime(<stamp>))
time.mktime((2024, 14, 40, 0, 0, 0, 0, 0, -1))
time.strftime(<layout>, time.localtime(<stamp>))
time.ctime(<stamp>), time.asctime(time.gmtime(<stamp>))
<moment>.isoformat()
<moment>.timestamp()
<moment>.strftime(<layout>)
<moment>.astimezone(<tz>).isoformat()
<moment>.astimezone(zoneinfo.ZoneInfo(<zone>)).tzname()
<moment> < <moment>
<moment> - <moment>
<moment> + <odd>
(<moment> + timedelta(seconds=<odd>)).isoformat()
timedelta(milliseconds=<odd>) * <odd>, timedelta(1) / <odd>
timedelta(1) > <odd>
datetime.datetime.fromisoformat(<iso>)
datetime.datetime.strptime(<iso>, '%Y-%m-%d %H:%M:%S%z')
datetime.datetime(2024, <odd>, 1)
""",
    WORDS,
)
CHANCE = Templates(
    """
<chance>.choice('abc')
<chance>.randint(1, 3)
<chance>.sample(range(3), 2)
<chance>.choices('ab', [1, 1])
<chance>.choices('abc', [1, 2, 1])
<chance>.random() < 0.5
0 <= <chance>.random() < 1, 2 <= <chance>.uniform(2, 3) <= 3, 150 <= <chance>.randint(150, 300) <= 300
<chance>.getrandbits(<odd>)
<chance>.randrange(<odd>)
<chance>.choice([])
<chance>.choices([], k=1)
random.uniform(1, 1)
<chance>.expovariate(1) >= 0, math.isfinite(<chance>.gauss(0, 1))
random.seed(<seed>) or (random.random(), random.uniform(1, 1), random.randint(1, 99), random.seed())
changed(<seeded>, lambda one: (one.uniform(1, 2), one.randrange(10**6), one.choices('abc', k=2)))
changed(<seeded>, lambda one: one.setstate(one.getstate()))
secrets.randbelow(2), len(secrets.token_hex(4))
len(os.urandom(<odd>))
uuid.uuid4().version, uuid.uuid1().version, uuid.uuid4() == uuid.uuid4()
uuid.uuid5(uuid.NAMESPACE_DNS, 'a')
""",
    WORDS,
)
LOGGING = Templates(
    """
<logger>.addHandler(Own(<level>))
<logger>.log(<level>, <record>), taken()
log.warning(<record>), taken()
log.info(<record>), taken()
log.exception('a'), taken()
logging.LoggerAdapter(log, {'term': 4}).log(<level>, 'a'), taken()
<logger>.setLevel(<level>)
<logger>.isEnabledFor(<level>), <logger>.getEffectiveLevel()
<logger>.addFilter(lambda record: seen.append(record.levelno) or record.levelno > logging.INFO)
setattr(<logger>, 'propagate', False)
logging.disable(<level> - 10)
""",
    WORDS,
)
TWINS = Templates(
    """
json.dumps(<value>)
json.loads(<json>)
pickle.loads(pickle.dumps(<value>))
pickle.loads(pickle.dumps(<value>)[:<cut>])
pickle.loads(b'')
marshal.loads(marshal.dumps([1, 'a', {2}]))
marshal.dump((1, 'a'), io.BytesIO()) > 0
ElementTree.tostring(ElementTree.fromstring('<a b="1">c</a>'))
list(itertools.islice(itertools.count(<number>, <number>), 3))
repr(itertools.count(1))
list(itertools.islice(itertools.cycle(<value>), 3))
functools.reduce(max, <value>)
sorted([1, 2], key=functools.cmp_to_key(lambda a, b: b - a)), functools.partial(max, 1)(<odd>)
[*map(functools.lru_cache(1)(lambda value: seen.append(value)), [1, <odd>, <value>, 1])], taken()
printed(<value>, 1, sep='-')
suppressed(ValueError, lambda: int(<value>))
own_variables(<odd>)
inspect.get_annotations(Vote), inspect.getsourcefile(Vote) == inspect.getfile(Vote)
id(seen) == id(seen) != id(log)
typing.get_type_hints(Vote), inspect.getmodule(Vote).__name__, inspect.getsource(taken)[:9]
os.path.basename(inspect.getfile(Vote)), inspect.getsourcelines(Vote)[1]
socket.ntohs(socket.htons(1)), socket.inet_ntoa(socket.inet_aton('10.1')), socket.htonl(<odd>)
socket.close(socket.socket().detach())
socket.setdefaulttimeout(<odd>) or socket.getdefaulttimeout()
""",
    WORDS,
)
PROCESS = Templates(
    """
signal.signal(<signal>, <handler>)
signal.getsignal(<signal>)
signal.signal(signal.SIGUSR1, on_signal) and None, signal.raise_signal(signal.SIGUSR1), taken()
signal.SIGTERM in signal.valid_signals(), signal.siginterrupt(signal.SIGUSR1, True)
atexit.register(on_signal), atexit.unregister(on_signal)
atexit.register(<odd>)
sys.exit(<odd>)
os.environ.update(A=<iso>), os.getenv('A'), os.environ.pop('A')
os.environ.update({'A=': 'b'})
os.uname().sysname, socket.gethostname() == os.uname().nodename
pwd.getpwuid(os.getuid()).pw_uid == os.geteuid(), grp.getgrgid(os.getgid()).gr_gid == os.getegid()
pwd.getpwnam('root').pw_uid, grp.getgrnam('root').gr_gid
pwd.getpwnam(<odd>)
pwd.getpwuid(0) in pwd.getpwall(), grp.getgrgid(0) in grp.getgrall(), type(os.getgroups())
uuid.getnode() == uuid.getnode()
[uuid.uuid1(7**k, 3**k).fields[3:] for k in range(17)], uuid.uuid1().node == uuid.uuid1().node
os.register_at_fork(before=taken)
os.kill(os.getpid(), 0)
""",
    WORDS,
)
KINDS = [CLOCKS, CALENDARS, CHANCE, LOGGING, TWINS, PROCESS]
OPENING = ["start = time.monotonic()", "logging.root.addHandler(logging.NullHandler())"]


class Library(Script):
    sample = "library_calls"

    @initialize()
    def start(self):
        for line in OPENING:
            self.add(line)

    @rule(line=CLOCKS.strategy())
    def read_a_clock(self, line):
        self.add(line)

    @rule(line=CALENDARS.strategy())
    def use_a_calendar(self, line):
        self.add(line)

    @rule(line=CHANCE.strategy())
    def draw(self, line):
        self.add(line)

    @rule(line=LOGGING.strategy())
    def log(self, line):
        self.add(line)

    @rule(line=TWINS.strategy())
    def use_a_twin(self, line):
        self.add(line)

    @rule(line=PROCESS.strategy())
    def use_the_process(self, line):
        self.add(line)
