"""Scripts that the state machines generate too seldom for the default selection, in the form to which they shrink."""

import re

import pytest

from tests.systems.programs.comparisons.scripts import Step

LISTENING = "listener = tcp(); (listener.bind(at(0)), listener.listen())"
CONNECTED = f"{LISTENING}; client = tcp(None); client.connect(at(0)); server = accepted(listener)"
OPENING = "reopen(0, os.open('a', os.O_CREAT | os.O_RDWR))"
LOCKED = f"{OPENING}; 1.0: {OPENING}; 1.0: fcntl.flock(fds[0], fcntl.LOCK_EX); 1.0: fcntl.lockf(fds[0], fcntl.LOCK_EX)"
OF_SOCKETS = [
    "a = tcp(LONG); a.connect(at(0)); a.recv(1); a.connect(at(0)); a.connect(at(0))",
    "a = tcp(); a.connect(at(0)); a.shutdown(socket.SHUT_RDWR); a.connect(at(0))",
    f"{LISTENING}; a = tcp(); a.connect(at(0)); listener.close(); a.connect(at(0)); a.connect(at(0))",
    f"{CONNECTED}; listener.listen(); client.shutdown(socket.SHUT_RDWR); server.send(b'a'); server.send(b'b')",
    f"{CONNECTED}; server.send(b'a'); 0.1: client.recv(2, socket.MSG_WAITALL); within(0, client, 'recv', 1)",
    "a = udp(None); 0.1: a.recv(1); a.setblocking(False); a.shutdown(socket.SHUT_RD)",
    "a = tcp(); a.setsockopt(socket.IPPROTO_TCP, socket.TCP_KEEPIDLE, 0); a.settimeout(float('inf'))",
]
OF_FILES = [
    f"{LOCKED}; 0.1: fcntl.flock(fds[0], fcntl.LOCK_EX); os.close(fds[0]); None; 1.0: os.close(fds[0])",
    f"{LOCKED}; 0.1: fcntl.lockf(fds[0], fcntl.LOCK_EX); os.close(fds[0]); None; 1.0: os.close(fds[0])",
    # A failed upgrade loses the shared lock.
    f"{OPENING}; 1.0: {OPENING}; fcntl.flock(fds[0], fcntl.LOCK_SH); 1.0: fcntl.flock(fds[0], fcntl.LOCK_SH); "
    "fcntl.flock(fds[0], fcntl.LOCK_EX | fcntl.LOCK_NB); 1.0: fcntl.flock(fds[0], fcntl.LOCK_EX | fcntl.LOCK_NB)",
    "f = open('a', 'a'); f.close(); f.read(); fd = os.open('a', os.O_PATH); os.fchmod(fd, 0); os.set_blocking(fd, 1)",
    "os.mkdir('d', 0o200); os.open('d', os.O_TMPFILE | os.O_RDWR)",
    "os.symlink('d', 'd'); shutil.rmtree('d')",
]
OF_THE_LIBRARY = [
    "0.1: signal.signal(signal.SIGTERM, on_signal); signal.getsignal(signal.SIGINT); atexit.register(None)",
    "time.sleep(math.inf); time.localtime('1'); time.clock_gettime(time.CLOCK_TAI) > 1e9",
    "random.choices('abc', [1, 10**9, 1]); log.isEnabledFor(logging.INFO); pickle.loads(pickle.dumps('abc')[:-2])",
]


def step_of(text):
    """A line may begin with its process and its thread."""
    process, thread, line = re.fullmatch(r"(?:(\d)\.(\d): )?(.*)", text).groups("0")
    return Step(int(process), int(thread), line)


@pytest.mark.parametrize(
    ("sample", "script"),
    [
        *(("socket_calls", script) for script in OF_SOCKETS),
        *(("file_calls", script) for script in OF_FILES),
        *(("library_calls", script) for script in OF_THE_LIBRARY),
    ],
    ids=lambda text: text[-30:],
)
def test_it_has_the_real_results(bench, sample, script):
    steps = [*map(step_of, script.split("; "))]
    size = 1 + max(step.process for step in steps)
    difference = bench.difference(sample, size, size > 1, steps)
    assert difference is None, f"\n{difference}"
    assert "NameError" not in bench.last_results
