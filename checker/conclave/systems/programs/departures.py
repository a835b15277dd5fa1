"""Each place at which the virtual machine departs from CPython, Linux, a library or a server, and what follows from it.

The constants are the departures that a verdict names if a run has used them. The tests require an entry in
``DEPARTURES`` for each name that the loader replaces. Its treatment says what follows if a run uses the departure:

* exact: the program sees no difference;
* explored: the search tries each outcome;
* named: a "holds" prints its brief form after ``assumed``, and the line with ``--verbose``;
* unknown: nothing holds;
* refused: the check ends with an error that names the line.

Each named departure says whether it is a limit, which turns a ✓ into a ◐. It is one if the search tries only some of
the outcomes, or counts only so far. It is none if a real system can have that environment, such as clocks that agree.
"""

import re
from enum import Enum
from typing import NamedTuple, Self

from conclave.base.annotations import ANNOTATION_READERS
from conclave.base.text import Summarized
from conclave.semantics.results.cutoffs import CutoffKind


class Treatment(Enum):
    EXACT = "exact"
    EXPLORED = "explored"
    NAMED = "named"
    UNKNOWN = "unknown"
    REFUSED = "refused"


class Departure(NamedTuple):
    """One difference from the real world.

    ``patches`` has what is replaced, in the form "module: name name; module: name".
    """

    original: str
    treatment: Treatment
    text: str
    patches: str


class MachineLimit(NamedTuple):
    """The words after "holds", which may use the departure's values. If the user gives ``parameter``, it is lifted."""

    text: str
    parameter: str = ""
    kind: CutoffKind = CutoffKind.ENVIRONMENT


class NamedDeparture(NamedTuple):
    """A departure that a verdict names. ``text`` and ``brief``, its short form, have fields for the ``values``."""

    text: str
    brief: str
    limit: MachineLimit | None
    values: tuple[tuple[str, object], ...] = ()

    def format(self, **values: object) -> Self:
        return self._replace(values=tuple(values.items()))

    def filled(self, template: str) -> str:
        return template.format_map(dict(self.values))

    @property
    def line(self) -> Summarized:
        return Summarized(self.filled(self.text), self.filled(self.brief))

    @property
    def subject(self) -> str:
        """The name of the constant and its numbers, such as "ticks 60". Suites store it, so keep the names."""
        constant = self.format()
        name = next((name for name, value in globals().items() if value == constant), None)
        if name is None:  # a sentence of a user's server
            return self.line.replace(": ", " ")
        numbers = [str(value) for _, value in self.values if re.fullmatch(r"[\d.]+", str(value))]
        return " ".join([*name.lower().split("_"), *numbers])


def stated(sentence: str) -> NamedDeparture:
    """Return what a user's server says of the real one. That describes an environment, and so is no limit."""
    return NamedDeparture("{sentence}", "{sentence}", limit=None).format(sentence=sentence)


DEPARTURES: list[Departure] = []


def _add(original: str, treatment: Treatment, text: str, patches: str = "") -> str:
    DEPARTURES.append(Departure(original, treatment, text, patches))
    return text


def _named(original: str, brief: str, text: str, patches: str = "", *, limit: MachineLimit | None) -> NamedDeparture:
    return NamedDeparture(_add(original, Treatment.NAMED, text, patches), brief, limit)


def _exact(original: str, text: str, patches: str) -> None:
    _add(original, Treatment.EXACT, text, patches)


def _explored(original: str, text: str, patches: str = "") -> None:
    _add(original, Treatment.EXPLORED, text, patches)


def _refused(original: str, text: str, patches: str = "") -> None:
    _add(original, Treatment.REFUSED, text, patches)


_SOME_DRAWS = MachineLimit("for a sample of random values")
_SOME_SETS = MachineLimit("for some orders of sets")
_SOME_LISTINGS = MachineLimit("for some orders of listings")
_SOME_JITTER = MachineLimit("for some values of a client's jitter")
_BRIEF_START = MachineLimit("if a server that starts turns a client away at most once")

# Time

TICKS = _named(
    "time",
    "time passes in steps of {seconds} s",
    "a step takes no time, and time passes in ticks of {seconds} s (see tick_ms=)",
    "time: sleep monotonic monotonic_ns perf_counter perf_counter_ns clock_gettime clock_gettime_ns",
    limit=None,
)
LAST_TICK = _named(
    "time",
    "runs end at last_tick={tick}",
    "a program needs the exact time{place}, so runs end at last_tick={tick}",
    limit=None,
)
COMPARED_DURATIONS = _named(
    "time",
    "compared durations are rounded",
    "a duration that is only compared is a multiple of the tick (see tick_ms=)",
    limit=None,
)
CLOCKS_AGREE = _named(
    "time",
    "clocks agree",
    "wall clocks agree within microseconds, and that of node 0 is the earliest (see skew=)",
    "time: time time_ns",
    limit=None,
)
FIXED_DATE = _named(
    "time",
    "runs begin on one fixed date",
    "runs begin on 2023-11-14 at 22:13:20 UTC (for a later time, sleep in main)",
    limit=None,
)
READINGS_TAKE_TIME = _named(
    "time",
    "busy waiting takes time",
    "{count} readings of a clock without a wait take a tick (add a sleep)",
    limit=MachineLimit("if {count} readings of a clock take a tick", kind=CutoffKind.RESOLUTION),
)
FAILURES_TAKE_TIME = _named(
    "time",
    "failing socket calls take time",
    "{count} failed calls of a socket without a wait take a tick, and further ones about 1 ms or more (add a sleep)",
    limit=MachineLimit("if {count} failed calls take a tick", kind=CutoffKind.RESOLUTION),
)
INSTANT_REQUESTS = _named(
    "time",
    "{count} requests in a row take no time",
    "{count} or more requests in a row take less than a tick (see delays=)",
    limit=None,
)
LONG_POLLING = _add(
    "time",
    Treatment.UNKNOWN,
    "{process} makes {count} requests in a row, which may outlast a tick but take no time; add a sleep to the loop",
)
OUTAGE = _named(
    "time",
    "no leader is needed while {outage}",
    "the time without a leader does not count while {outage} (see leader_needs in the class)",
    limit=None,
)
UTC = _named(
    "time",
    "the time zone is UTC",
    "the local time zone is UTC (for another, set TZ in os.environ and call time.tzset() in main)",
    "time: tzset gmtime localtime get_clock_info struct_time timezone altzone daylight tzname asctime ctime strftime "
    "mktime",
    limit=None,
)

# Threads and asyncio

NO_PREEMPTION = _named(
    "threads",
    "threads switch only where they wait",
    "threads switch only where they wait (see preemptions=)",
    "_thread: start_new start_new_thread start_joinable_thread; sys: setswitchinterval",
    limit=None,
)
PREEMPTION_POINTS = _named(
    "threads",
    "threads switch only at locks and I/O",
    "a thread is preempted only at a lock, a queue, a socket or a file (guard shared data with a lock)",
    limit=MachineLimit("for preemptions at locks, queues, sockets and files"),
)
EARLY_PREEMPTION = _named(
    "threads",
    "threads switch only in the first {count} calls",
    "a thread is preempted only in the first {count} calls of a step (split the work by a sleep)",
    limit=MachineLimit("for preemptions in the first {count} calls of a step"),
)
FIRST_CHOICES = _named(
    "threads",
    "only the first {count} choices vary",
    "only the first {count} choices of a step are varied (split the work by a sleep)",
    limit=MachineLimit("for the first {count} choices of a step"),
)
THREAD_NAMES = _named(
    "threads",
    "thread names do not matter",
    "nothing depends on the numbers in the default names of threads and tasks (give them a name=)",
    "threading: _counter Thread.name; concurrent.futures.thread: ThreadPoolExecutor._counter; "
    "asyncio.base_events: tasks._task_name_counter tasks.Task.get_name",
    limit=None,
)
_explored(
    "threads",
    "the order of ready threads, also of a new thread and its starter, and who gets a lock",
    "threading: _trace_hook; _thread: allocate allocate_lock LockType lock RLock",
)
_exact(
    "threads",
    "the identity, the local data and the end of a thread",
    "_thread: get_ident get_native_id _ThreadHandle _make_thread_handle daemon_threads_allowed _is_main_interpreter "
    "stack_size set_name _get_main_thread_ident _local _shutdown _count exit interrupt_main; "
    "sys: set_asyncgen_hooks",
)
_refused(
    "threads",
    "an exception that ends a thread or a callback is a model error, unless it is an OSError",
    "threading: excepthook; asyncio.base_events: BaseEventLoop.default_exception_handler",
)
TIED_TIMERS = _named(
    "asyncio",
    "timers that tie fire in few orders",
    "asyncio's timers of one tick fire in one round, or when the loop is idle (give them different times)",
    limit=MachineLimit("for some orders of tied timers"),
)
INSTANT_RESOLVER = _named(
    "asyncio",
    "asyncio resolves names at once",
    "asyncio resolves a host name at once, unless all threads of its executor exist already (give an address)",
    "asyncio.base_events: BaseEventLoop.getaddrinfo",
    limit=None,
)
_explored(
    "asyncio",
    "the order and the rounds of two timers of one tick",
    "asyncio.base_events: BaseEventLoop.call_later BaseEventLoop._timer_handle_cancelled events.TimerHandle heapq math",
)

# The interpreter and the standard library

HIDDEN_STATE = _named(
    "CPython",
    "processes have no hidden state",
    "a process depends only on the objects that it can reach (tested with live objects, not proved)",
    limit=None,
)
HASH_SEEDS = _named(
    "CPython",
    "{count} seeds of hash() suffice",
    "hash() of strings is tried with {count} seeds in each process (see hash_seeds=)",
    "builtins: hash",
    limit=MachineLimit("for {count} seeds of hash()", "hash_seeds"),
)
LIBRARY_HASHES = _named(
    "CPython",
    "libraries hash alike everywhere",
    "in installed packages, hash() of a string is the same in all processes (set PYTHONHASHSEED)",
    limit=MachineLimit("for 1 seed of hash() in libraries"),
)
SETS_OF_OBJECTS = _named(
    "CPython",
    "the order in sets of objects does not matter",
    "nothing depends on the order of a set of objects (loop over sorted(...))",
    "threading: Thread.__hash__; concurrent.futures._base: Future.__hash__; "
    "asyncio.base_events: futures.Future.__hash__",
    limit=_SOME_SETS,
)
SETS_IN_PROPERTIES = _named(
    "CPython",
    "properties see sets in one order",
    "a property sees a set of strings in one order (loop over sorted(...))",
    limit=_SOME_SETS,
)
LARGE_SETS = _named(
    "CPython",
    "large sets are sorted",
    "a set of more than {count} strings is in ascending or descending order (loop over sorted(...))",
    limit=_SOME_SETS,
)
LARGE_SETS_IN_LIBRARIES = _named(
    "CPython",
    "libraries see large sets in one order",
    "a library sees a set of more than {count} strings in one order (give it sorted(...))",
    limit=_SOME_SETS,
)
GARBAGE = _named(
    "CPython",
    "garbage is collected at few moments",
    "garbage in a cycle is finalized at the end of a step, at the latest when there is more of it, or never "
    "(close objects explicitly)",
    "gc: collect disable enable isenabled; weakref: finalize.__init__",
    limit=MachineLimit("for some moments of garbage collection"),
)
UNTRACKED_GARBAGE = _named(
    "CPython",
    "no {kind} is finalized late",
    "no {kind} is finalized in a cycle or at the exit: its slots lack __weakref__ (add that slot)",
    limit=None,
)
LOGGING = _named(
    "CPython",
    "logging has no side effects",
    "logging prints each record from INFO on, and runs handlers and filters only if one of them is your own "
    "(add one to run all)",
    "logging: Logger._log Logger.isEnabledFor; at import: logging",
    limit=None,
)
WARNINGS = _named(
    "CPython",
    "warnings are ignored",
    "warnings are neither raised nor recorded (test them apart)",
    "warnings: warn simplefilter filterwarnings resetwarnings _deprecated catch_warnings; _warnings: warn",
    limit=None,
)
CACHE_COUNTS = _named(
    "CPython",
    "cache statistics do not matter",
    "nothing depends on the hits and misses of an lru_cache",
    "_functools: _lru_cache_wrapper",
    limit=None,
)
REDIRECTED_OUTPUT = _named(
    "CPython", "print is not redirected", "print ignores an assignment to sys.stdout (give it file=)", limit=None
)
INVALID_PICKLES = _named(
    "CPython",
    "the error for a bad pickle does not matter",
    "nothing depends on the class of the error for an invalid pickle (catch Exception)",
    "pickle: _Unpickler.load _Unpickler.dispatch",
    limit=None,
)
NO_TRACING = _named(
    "CPython",
    "no tracer or recursion limit matters",
    "nothing depends on a tracer, a profiler, an audit hook or the limit of recursion",
    "sys: addaudithook audit settrace setprofile setrecursionlimit",
    limit=None,
)
_explored("CPython", "the order of a set of a few strings")
_exact(
    "CPython",
    "twins in Python of functions in C, and hooks that only observe",
    "builtins: id locals exit quit as_number next_round notice_exception operand track_generator track_instances; "
    "itertools: count cycle; marshal: dump dumps; atexit: register unregister; "
    "contextlib: suppress.__exit__; runpy: compile; _interpqueues: _register_heap_types",
)
_exact(
    "CPython",
    "io, asyncio, datetime, json, pickle, queue, uuid, zoneinfo and ElementTree run as their twins in Python",
    "twins: _io _asyncio _datetime _json _pickle _queue _uuid _zoneinfo _elementtree; _pyio: IOBase._checkReadable; "
    "json.decoder: _decode_uXXXX; json.scanner: NUMBER_RE",
)
_exact(
    "CPython",
    "output goes to the counterexample; there are no crash dumps and no line editing",
    "builtins: print; sys: stdout stderr __stdout__ __stderr__; "
    "faulthandler: enable disable is_enabled register unregister; readline: set_completer parse_and_bind",
)

# Chance

ENDS_OF_RANGES = _named(
    "random",
    "random numbers are extremes",
    "a random number from a range is its least or its greatest "
    "(self.choose tries each; for integers, see random_options=)",
    "_random: Random; random: uniform SystemRandom.random",
    limit=MachineLimit("for the ends of random ranges"),
)
SAMPLED_DRAWS = _named(
    "random",
    "random choices are sampled",
    "of more than {count} random options, one is tried that differs among processes, and one that ties "
    "(see random_options=)",
    "random: Random._randbelow SystemRandom._randbelow SystemRandom.getrandbits Random.choices choices",
    limit=_SOME_DRAWS,
)
WIDE_IDS = _named(
    "random",
    "random ids differ, in one order",
    "random ids of more than 32 bits differ, and only one order of them is tried (self.choose tries each)",
    "posix: urandom; uuid: uuid1",
    limit=_SOME_DRAWS,
)
FRESH_IDS = _named(
    "random",
    "random ids are short-lived",
    "a random id is out of use when its line has drawn {count} more (see fresh_values=)",
    limit=MachineLimit("if a random id is out of use after {count} more", "fresh_values"),
)

# Imports

_READERS = " ".join(ANNOTATION_READERS)
SHARED_IMPORTS = _named(
    "imports",
    "libraries are imported once",
    "an installed library is imported once, and its import may miss what a process has set by calls of the standard "
    "library, such as a level of logging (pass settings in calls)",
    "at import: billiard.process bson.objectid dateutil.parser._parser opentelemetry.context pysyncobj.monotonic rich "
    "rich.style; pydantic._internal._validate_call: ValidateCallWrapper._create_validators",
    limit=None,
)
COMPILED_PACKAGE = _named(
    "imports",
    "{name} only computes",
    "the compiled package {name} only computes (replace its calls in main if it does more)",
    limit=None,
)
_exact(
    "imports",
    "the search for installed packages, and functions that read the modules and files of the process",
    "importlib.metadata: version PathDistribution.entry_points FastPath.search FastPath.__new__; "
    "importlib_metadata: version PathDistribution.entry_points FastPath.search FastPath.__new__; "
    f"codecs: open; tokenize: open; annotationlib: {_READERS}; "
    f"typing: {_READERS}; typing_extensions: {_READERS}; "
    f"inspect: getfile getmodule {_READERS} findsource getsource getsourcefile getsourcelines",
)
_refused(
    "imports",
    "calls of foreign libraries, of sqlite3, and of any other compiled function of the standard library",
    "ctypes: CDLL PyDLL cdll pydll pythonapi; ctypes.util: find_library; _sqlite3: register_adapter register_converter",
)
_refused(
    "imports",
    "a change of the mode or the filter of lazy imports, and a lazy import that waits",
    "sys: set_lazy_imports set_lazy_imports_filter",
)
_refused("imports", "each member of a shared module that loading/members.toml does not pass on")

# Processes

FIRST_TICK = _named(
    "processes",
    "processes start together",
    "all processes start in the first tick{order} (see late_starts=)",
    limit=None,
)
SERVERS_FIRST = _named(
    "processes", "servers are up first", "servers are up first (see crashes= and restarts= of their Party)", limit=None
)
DISTINCT_PIDS = _named(
    "processes",
    "pids are unique",
    "two processes never have the same pid, and a restart changes it (in containers, use another id)",
    "posix: getpid",
    limit=None,
)
NO_REUSE = _named(
    "processes",
    "pids are not reused",
    "no unrelated process gets the pid of one that has ended (hold a flock on the PID file)",
    "posix: kill; psutil: pid_exists",
    limit=None,
)
ONE_MACHINE = _named(
    "processes",
    "nodes share one machine",
    "the nodes run on one machine, with one host name and one loopback, but private files (see machines=)",
    limit=None,
)
SEVERAL_MACHINES = _named(
    "processes",
    "each node has its own machine",
    "each node has its own machine or container, with its own host name, loopback and ports (see machines=)",
    "platform: uname",
    limit=None,
)
HIDDEN_PIDS = _named(
    "processes",
    "nodes see no other pids",
    "no node sees the pid of another (give the class a shared directory)",
    limit=None,
)
NO_SIGTERM = _named(
    "processes",
    "no SIGTERM arrives",
    "no signal arrives, so the handler of SIGTERM never runs (see sigterms=)",
    limit=None,
)
NO_OTHER_SIGNALS = _named(
    "processes",
    "no SIGINT or SIGHUP arrives",
    "no signal such as SIGINT or SIGHUP arrives (install its handler for SIGTERM too, and see sigterms=)",
    limit=None,
)
SIGNAL_POINTS = _named(
    "processes",
    "SIGTERM arrives only during waits",
    "the handler of SIGTERM runs only where the main thread waits or has used the shared directory, "
    "not between any two statements (let it only set a flag)",
    limit=MachineLimit("for a SIGTERM where the main thread waits"),
)
NO_TYPING = _named(
    "processes",
    "nobody types",
    "nobody types at the terminal (give lines in sys.stdin)",
    "builtins: input; sys: stdin __stdin__",
    limit=None,
)
HOST_FACTS = _named(
    "processes",
    "hosts have one processor",
    "each host has one processor, and nothing depends on its other limits or on the parent of a process",
    "posix: cpu_count sched_getaffinity sysconf confstr getppid",
    limit=None,
)
_exact(
    "processes",
    "the end of a process, its environment, its user, the name of its host, and signals to itself",
    "posix: _exit abort putenv unsetenv uname register_at_fork getuid geteuid getgid getegid getgroups getlogin; "
    "pwd: getpwuid getpwnam getpwall struct_passwd; grp: getgrgid getgrnam getgrall struct_group; uuid: getnode; "
    "_signal: signal getsignal raise_signal set_wakeup_fd siginterrupt pause valid_signals default_int_handler",
)
_refused(
    "processes",
    "subprocesses, and each call of the system that is not virtual",
    "posix: fork forkpty posix_spawn posix_spawnp sendfile copy_file_range pidfd_open; subprocess: Popen._get_handles; "
    "concurrent.futures.process: ProcessPoolExecutor.__init__; multiprocessing.pool: Pool._setup_queues; "
    "multiprocessing.process: BaseProcess.start; at import: subprocess multiprocessing.process",
)

# Files

SHARED_DISK = _named(
    "files",
    "the shared directory is a local disk",
    "the shared directory is one local disk: calls on it are atomic, and a crash loses nothing that was written "
    "(use no NFS)",
    limit=None,
)
DIRECTORY_IN_REACH = _named(
    "files",
    "the shared directory stays reachable",
    "no process is cut off from the shared directory (use no NFS)",
    limit=None,
)
FILE_TIMES = _named(
    "files",
    "file times are coarse",
    "files that change in one tick have the same time, and reading leaves it (see tick_ms=)",
    "posix: stat lstat fstat stat_result utime",
    limit=None,
)
SORTED_LISTINGS = _named(
    "files",
    "libraries list directories sorted",
    "libraries and properties list private directories in sorted order (sort listings)",
    limit=_SOME_LISTINGS,
)
TWO_LISTINGS = _named(
    "files",
    "directory listings are sorted or reversed",
    "a process lists its private directories in ascending or in descending order (sort listings)",
    "posix: listdir scandir DirEntry",
    limit=_SOME_LISTINGS,
)
_exact(
    "files",
    "Path.copy reads and writes, as on a system without calls for copying",
    "pathlib._os: _ficlone _fcopyfile _copy_file_range _sendfile",
)
REMOVED_LINKS = _named(
    "files",
    "rmtree's error for a link does not matter",
    "nothing depends on which OSError rmtree raises for a link",
    "shutil: rmtree",
    limit=None,
)
REAL_FILE = _named(
    "files",
    "programs begin with the real {name}",
    "programs begin with the real {name}, and change only their copy (delete it to begin without)",
    limit=None,
)
_exact("files", "a log has no content until something reads it", "_pyio: BufferedWriter.write")
_explored("files", "what a crash leaves of writes that are not synced", "posix: fsync fdatasync sync write pwrite")
_exact(
    "files",
    "all other calls on files, and their locks",
    "posix: truncate ftruncate unlink remove rename replace chmod fchmod chown fchown chdir fchdir _have_functions "
    "access close closerange device_encoding dup dup2 get_blocking get_inheritable get_terminal_size getcwd getcwdb "
    "isatty link listxattr lseek mkdir open pread read readinto readlink rmdir set_blocking set_inheritable symlink "
    "umask lockf fspath strerror terminal_size; fcntl: fcntl flock lockf",
)

# The network

UNLIMITED_BUFFERS = _named(
    "network",
    "TCP writes arrive whole",
    "TCP has unlimited buffers, and what one process writes to another arrives whole and in order "
    "(read until a message is complete)",
    "_socket: socket SocketType socketpair",
    limit=None,
)
ANY_PORT = _named(
    "network",
    "a process opens all its ports at once",
    "a process that listens on one of its TCP ports accepts connections on all of them (listen on all in one step)",
    limit=None,
)
TOLD_OF_CRASHES = _named(
    "network",
    "peers learn of a crash at once",
    "the peers of a process that crashes are told at once (see partitions=)",
    limit=None,
)
ONE_ENDING = _named(
    "network",
    "a peer's connections fail alike",
    "all connections with a process that crashes or is cut off end with the same error (handle all errors alike)",
    limit=MachineLimit("if the connections with a peer end with the same error"),
)
UNLIMITED_DATAGRAMS = _named(
    "network", "UDP buffers never fill", "a full buffer drops no datagram (see losses=)", limit=None
)
TCP_TIMEOUT = _named(
    "network",
    "cut connections may time out {moment}",
    "a connection that is cut off may time out {moment} (see tcp_timeout=)",
    limit=None,
)
HELD_WRITES = _named(
    "network",
    "TCP holds back at most {count} writes",
    "a connection that hangs is reset if more than {count} writes wait (see held_writes=)",
    limit=MachineLimit("if TCP holds back at most {count} writes", "held_writes"),
)
NO_HALF_OPEN = _named(
    "network",
    "no connection stays half open{exception}",
    "if one end gives up a connection, the other learns of it once the link works{exception} "
    "(give each read a timeout)",
    limit=None,
)
HOST_NAMES = _named(
    "network",
    "host names always resolve",
    "a host name always resolves, at once, to an IPv4 address of its own (catch OSError when you connect)",
    "_socket: getaddrinfo gethostbyaddr gethostbyname gethostbyname_ex getnameinfo",
    limit=None,
)
ONE_FAMILY = _named(
    "network",
    "IPv4 and IPv6 are one network",
    "IPv4 and IPv6 are one network, although a real socket may take only its own family (use one on both ends)",
    limit=None,
)
FOUND_BY_PORT = _named(
    "network",
    "nodes are found by their port",
    "the name of a node that never binds a port leads to the node that does (see machines=several)",
    limit=None,
)
UNCONTESTED_PORTS = _named(
    "network",
    "nodes can share a port",
    "several nodes of one machine can bind a port at once (give each its own)",
    limit=None,
)
TLS = _named(
    "network",
    "TLS always succeeds",
    "TLS is transparent: each handshake succeeds at once, and no certificate is checked (test certificates apart)",
    "ssl: SSLContext _create_stdlib_context create_default_context _create_default_https_context "
    "_create_unverified_context MemoryBIO SSLObject SSLSocket get_server_certificate wrap_socket create_connection",
    limit=None,
)
_exact(
    "network",
    "select, poll and epoll, descriptors of sockets, and conversions of addresses",
    "selectors: PollSelector.select EpollSelector.select; "
    "select: select poll epoll error; _socket: gethostname htonl htons inet_aton inet_ntoa inet_ntop inet_pton ntohl "
    "ntohs close dup getdefaulttimeout has_ipv6 setdefaulttimeout",
)

# Libraries

HTTP_DATE = _named(
    "http.server",
    "the Date header does not matter",
    "nothing depends on the Date header of an HTTP response",
    "http.server: BaseHTTPRequestHandler.date_time_string BaseHTTPRequestHandler.log_date_time_string",
    limit=None,
)
_exact(
    "requests",
    "the clock is read only if there are cookies, or if the program asks for the duration of a request",
    "http.cookiejar: CookieJar.add_cookie_header CookieJar.make_cookies; "
    "requests.sessions: timedelta sys.modules.Response.elapsed",
)
WERKZEUG_DRAIN = _named(
    "Werkzeug",
    "Werkzeug closes connections at once",
    "Werkzeug closes a connection right after its response, and not 10 ms later (see delays=)",
    "werkzeug.serving: selectors",
    limit=None,
)
WERKZEUG_RELOADER = _named(
    "Werkzeug",
    "Werkzeug's reloader is off",
    "the script runs once, without Werkzeug's reloader (pass use_reloader=False)",
    "werkzeug.serving: run_simple",
    limit=None,
)
PYDANTIC_PLUGINS = _named(
    "pydantic",
    "pydantic has no plugins",
    "no plugin of pydantic is installed (set PYDANTIC_DISABLE_PLUGINS=1)",
    "pydantic.plugin._loader: get_plugins",
    limit=None,
)
_exact(
    "pydantic",
    "dates are converted for its compiled core, and schemas name classes without addresses",
    "pydantic._internal._type_refs: _namesakes id; pydantic._internal._generate_schema: GenerateSchema._handlers",
)
_exact(
    "urllib",
    "an environment that names no proxy is not searched for one",
    "urllib.request: getproxies getproxies_environment",
)
_exact("OpenTelemetry", "keys of a context are named after their lines", "opentelemetry.context: create_key")
REDIS_BACKOFF = _named(
    "redis-py",
    "redis-py backs off longest",
    "redis-py backs off as long as its jitter allows, and the sum of the waits is rounded to ticks (see tick_ms=)",
    "redis.backoff: random; redis.retry: sleep; redis.asyncio.retry: sleep",
    limit=_SOME_JITTER,
)
KAZOO_BACKOFF = _named(
    "kazoo",
    "kazoo backs off shortest or longest",
    "the jitter of kazoo's retries is always least or always greatest, and they wait for whole ticks (see tick_ms=)",
    "kazoo.retry: KazooRetry.__call__ random",
    limit=_SOME_JITTER,
)
KAZOO_PINGS = _named(
    "kazoo",
    "kazoo pings as late as it may",
    "kazoo pings at the longest interval in whole ticks that its jitter allows (see tick_ms=)",
    "kazoo.protocol.connection: ConnectionHandler._connect ConnectionHandler._invoke random",
    limit=_SOME_JITTER,
)
_exact("kazoo", "all requests have one number", "kazoo.protocol.connection: ConnectionHandler._xid")
_refused(
    "kazoo",
    "last_zxid, and the times of nodes",
    "kazoo.client: KazooClient.last_zxid; kazoo.protocol.states: ZnodeStat.ctime ZnodeStat.mtime",
)
PSYCOPG_TLS = _named(
    "psycopg", "psycopg's TLS always succeeds", "psycopg's TLS handshake succeeds (test certificates apart)", limit=None
)
PSYCOPG_TIMEOUT = _named(
    "psycopg",
    "psycopg's connect_timeout never expires",
    "psycopg's default connect_timeout of {seconds} s does not expire (set connect_timeout)",
    limit=None,
)
_exact(
    "psycopg",
    "libpq is a layer in Python, which waits without polling",
    "psycopg.waiting: waiting.py; psycopg.pq.pq_ctypes: libpq.py",
)
_refused("psycopg2, asyncpg", "connecting", "psycopg2: connect; asyncpg: connect create_pool")
_explored(
    "SQLAlchemy",
    "its greenlets run as threads",
    "sqlalchemy.util.concurrency: greenlets.py greenlet _concurrency_shim.greenlet _concurrency_shim.getcurrent "
    "_concurrency_shim._AsyncIoGreenlet _concurrency_shim._has_greenlet",
)

# Servers

FEW_ORDERS = _named(
    "servers",
    "long lists of {items} come in few orders",
    "more than {count} {items} are listed in one order, rotated or reversed (sort them)",
    limit=_SOME_LISTINGS,
)
_refused(
    "servers",
    "each command, statement and request that a server does not model",
    "lua: bit math.random math.randomseed",
)
REDIS_ALONE = _named(
    "Redis",
    "Redis is one server and evicts nothing",
    "Redis is one server that evicts no key and accepts every password (for a failover, give its Party a restart)",
    "fakeredis: auth hello",
    limit=None,
)
REDIS_VOLATILE = _named(
    "Redis",
    "a restart empties Redis",
    "a restart of Redis loses all keys, and brings no older ones back (turn off RDB and AOF)",
    limit=None,
)
REDIS_LOADING = _named(
    "Redis",
    "Redis loads quickly",
    "after a restart, Redis answers LOADING at most once, and not within MULTI (retry without a limit)",
    limit=_BRIEF_START,
)
REDIS_TIME = _named(
    "Redis",
    "Redis's TIME is coarse",
    "TIME of Redis stands still within a tick (see tick_ms=)",
    "fakeredis: time",
    limit=None,
)
REDIS_HASHES = _named(
    "Redis",
    "Redis lists fields by age",
    "Redis lists the fields of all hashes from the oldest, or of all from the newest (sort them)",
    limit=_SOME_LISTINGS,
)
REDIS_INFO = _named(
    "Redis",
    "Redis's INFO is minimal",
    "INFO of Redis has the version, the role and a few settings, and no statistics (read no other fields)",
    "fakeredis: info",
    limit=None,
)
REDIS_JSON = _named(
    "Redis",
    "the layout of cjson does not matter",
    "nothing depends on the order of keys from cjson.encode, or on how it writes a table with no values or with gaps",
    "lua: cjson.encode",
    limit=None,
)
_exact(
    "Redis",
    "the other commands and Lua, as fakeredis has them, with corrections",
    "fakeredis: flushall flushdb getex psetex set delex digest script eval evalsha; "
    "lua: cjson.decode os redis.sha1hex redis.replicate_commands",
)
POSTGRES_ALONE = _named(
    "PostgreSQL",
    "PostgreSQL is one server and answers at once",
    "PostgreSQL is one server with the locale C and in UTC that accepts every login; statements and commits take no "
    "time unless they wait (see delays=)",
    limit=None,
)
POSTGRES_SERIALS = _named(
    "PostgreSQL",
    "serial columns skip 0 or {count}",
    "after a crash of PostgreSQL, serial columns skip no numbers, or {count} (rely only on their order)",
    limit=MachineLimit("for gaps of 0 or {count} in serial numbers"),
)
POSTGRES_STARTING = _named(
    "PostgreSQL",
    "PostgreSQL starts quickly",
    'after a restart, PostgreSQL answers "starting up" at most once to each node (retry without a limit)',
    limit=_BRIEF_START,
)
POSTGRES_PIDS = _named(
    "PostgreSQL",
    "PostgreSQL's pids are ordered and repeat",
    "PostgreSQL's pids rise or fall with the nodes, and those of a node repeat after {count} connections "
    "(do not elect by pid)",
    limit=MachineLimit("for {count} pids of PostgreSQL for each node"),
)
POSTGRES_NUMERIC = _named(
    "PostgreSQL",
    "15 digits of a numeric suffice",
    "nothing depends on the trailing zeros of a numeric, or on digits of a computed one beyond the 15th",
    limit=None,
)
POSTGRES_KEEPALIVES = _named(
    "PostgreSQL",
    "PostgreSQL's keepalives are on time",
    "no unacknowledged reply delays the keepalives of an orphaned session (set idle_session_timeout)",
    limit=None,
)
_explored("PostgreSQL", "whether a session that holds a lock outlasts a connection that its client has given up")
ZOOKEEPER_ALONE = _named(
    "ZooKeeper",
    "ZooKeeper reads are never stale",
    "no client of ZooKeeper reads from a follower that lags (sync before a read)",
    limit=None,
)
ZOOKEEPER_STARTING = _named(
    "ZooKeeper",
    "ZooKeeper starts quickly",
    "ZooKeeper turns at most one connection away while it starts again (retry without a limit)",
    limit=_BRIEF_START,
)
ZOOKEEPER_STATUS = _named(
    "ZooKeeper",
    "ZooKeeper's srvr is minimal",
    "of ZooKeeper's reply to srvr, a program needs only the version and the mode",
    limit=None,
)
ZOOKEEPER_EXPIRY = _named(
    "ZooKeeper",
    "sessions expire earliest or latest",
    "a session of ZooKeeper expires at its timeout or a whole tickTime later, not in between "
    "(see tick_time in a subclass)",
    limit=MachineLimit("for the earliest and the latest expiry of a session"),
)
ZOOKEEPER_CREDENTIALS = _named(
    "ZooKeeper", "ZooKeeper accepts all credentials", "ZooKeeper accepts all credentials (test them apart)", limit=None
)
KUBERNETES_STARTING = _named(
    "Kubernetes",
    "Kubernetes starts quickly",
    "Kubernetes turns at most one request away while it starts again (retry without a limit)",
    limit=_BRIEF_START,
)
KUBERNETES_DISCOVERY = _named(
    "Kubernetes",
    "Kubernetes has only Leases and ConfigMaps",
    "the discovery of Kubernetes shows only Leases and ConfigMaps (ask for no other resources)",
    limit=None,
)
KUBERNETES_ACCESS = _named(
    "Kubernetes",
    "Kubernetes allows every request",
    "Kubernetes has every namespace, allows every request, and counts versions without gaps (test your roles apart)",
    limit=None,
)
KUBERNETES_LISTS = _named(
    "Kubernetes",
    "Kubernetes lists only these programs' objects",
    "a list of Kubernetes has only what the programs have created (select by a label)",
    limit=None,
)
KUBERNETES_CREATION = _named(
    "Kubernetes",
    "creationTimestamp does not matter",
    "no library depends on a creationTimestamp: your files name none, so all objects have the same",
    limit=None,
)
