"""Generated calls on files give the same results in real processes and on the virtual machine."""

import subprocess
import sys
from contextlib import ExitStack, suppress
from pathlib import Path
from random import Random

import pytest

from conclave.actors.process import ActorEvent, ActorMove, EventKind, InternedMessage
from conclave.actors.sandbox import Retuned, without_collector
from conclave.checking.loading.find_model import find_model
from conclave.programs.machine.packets import Alarm, Reset
from tests.random_cases import cases

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="the virtual machine follows Linux")

CALLS = Path(__file__).parent / "samples" / "file_calls.py"
PATHS = ["a", "a", "a", "b", "b", "d", "d", "d/a", "d/e", "e", "a/", "d/", "d/../b", "./a", "a/x", "d/.", "d//a"]
CRASH = "crash"
OPENING = [f"reopen({slot}, os.open({name!r}, os.O_CREAT | os.O_RDWR))" for slot, name in enumerate("ab")]

ON_NAMES = """
os.mkdir({p})
os.mkdir('d', 0o700)
os.makedirs({p}, exist_ok=True)
os.rmdir({p})
os.unlink({p})
os.rename({p}, {q})
os.replace({p}, {q})
os.link({p}, {q}, follow_symlinks=False)
os.symlink({name}, {q})
os.readlink({p})
status(os.stat({p}))
status(os.lstat({p}))
sorted(os.listdir({p}))
sorted((e.name, e.is_dir(), e.is_file(), e.is_symlink()) for e in list(os.scandir('.')))
os.path.samefile({p}, {q})
os.access({p}, os.R_OK | os.W_OK)
os.chmod({p}, 0o750)
os.truncate({p}, {k})
set_time({p}, {k})
pathlib.Path({p}).write_text({text})
pathlib.Path({p}).read_text()
pathlib.Path({p}).touch(exist_ok={flag})
shutil.copy({p}, {q})
shutil.move({name}, {q})
shutil.rmtree('d')
"""
ON_DESCRIPTORS = """
reopen({s}, os.open({p}, {flags}, 0o660))
reopen({s}, os.open({name}, {flags}, 0o660))
reopen({s}, os.open({name}, os.O_PATH | os.O_NOFOLLOW))
reopen({s}, os.open({p}, os.O_TMPFILE | os.O_RDWR, 0o600))
reopen({s}, os.dup(fds[{t}]))
os.close(fds.pop({s}))
os.write(fds[{s}], b{text})
os.pwrite(fds[{s}], b{text}, {k})
os.read(fds[{s}], {k})
os.pread(fds[{s}], 3, {k})
os.path.isdir(fds[{s}]) or os.lseek(fds[{s}], {k} - 2, {whence})
os.ftruncate(fds[{s}], {k})
os.fsync(fds[{s}])
status(os.fstat(fds[{s}]))
os.path.samestat(os.fstat(fds[{s}]), os.stat({name}))
fcntl.fcntl(fds[{s}], fcntl.F_GETFL)
fcntl.fcntl(fds[{s}], fcntl.F_SETFD, {flag})
fcntl.fcntl(fds[{s}], fcntl.F_GETFD)
restream({s}, open({name}, {mode}))
streams[{s}].write({text})
streams[{s}].flush()
streams.pop({s}).close()
"""
ON_LOCKS = """
reopen({s}, os.open({lock}, os.O_CREAT | os.O_RDWR))
reopen({s}, os.open({lock}, os.O_CREAT | os.O_RDWR))
reopen({s}, os.open({lock}, {flags}))
reopen({s}, os.dup(fds[{t}]))
os.close(fds.pop({s}))
os.close(os.open({lock}, os.O_PATH))
os.unlink({lock})
os.rename('a', 'b')
os.write(fds[{s}], b{text})
fcntl.flock(fds[{s}], {how})
fcntl.flock(fds[{s}], {how})
fcntl.flock(fds[{s}], {how})
fcntl.lockf(fds[{s}], {how})
fcntl.lockf(fds[{s}], {how}, {k} - 2, {j}, {whence})
fcntl.lockf(fds[{s}], {how}, {k}, {j})
os.lockf(fds[{s}], os.F_TEST, {k})
os.lockf(fds[{s}], os.F_TLOCK, {k})
"""


def random_call(random, templates):
    options = ("O_CREAT", "O_CREAT", "O_EXCL", "O_TRUNC", "O_APPEND", "O_NOFOLLOW")
    flags = [random.choice(["O_RDONLY", "O_WRONLY", "O_RDWR", "O_RDWR"]), *random.sample(options, random.randrange(3))]
    return random.choice(templates.strip().splitlines()).format(
        p=repr(random.choice(PATHS)),
        q=repr(random.choice(PATHS)),
        name=repr(random.choice("aabd")),
        lock=repr(random.choice("aaaab")),
        flags=" | ".join(f"os.{flag}" for flag in flags),
        mode=repr(random.choice(["w", "a", "x"])),
        how=random.choice(["fcntl.LOCK_EX | fcntl.LOCK_NB", "fcntl.LOCK_SH | fcntl.LOCK_NB"] * 2 + ["fcntl.LOCK_UN"]),
        text=repr(random.choice(["x", "hello", "", "12"])),
        flag=random.choice([True, False]),
        whence=random.randrange(3),
        **{name: random.randrange(2) for name in "st"},
        **{name: random.randrange(6) for name in "jk"},
    )


def on_linux(steps, directory):
    """Return the result of each call, with a real process for each number."""
    directory.mkdir()
    processes = {}
    results = []
    with ExitStack() as stack:
        for me, call in steps:
            if me not in processes:
                command = [sys.executable, "-S", CALLS]
                pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
                processes[me] = stack.enter_context(subprocess.Popen(command, cwd=directory, text=True, **pipes))
            if call == CRASH:
                processes[me].kill()
                processes.pop(me).wait()
            else:
                print(call, file=processes[me].stdin, flush=True)
                results.append(processes[me].stdout.readline().rstrip("\n"))
    return results


def on_conclave(steps, directory, n):
    """Return the same from virtual processes. Each waits for a timeout before its next call."""
    directory.mkdir()
    calls = "".join(f"    lambda: {call},\n" for _, call in steps if call != CRASH)
    source = CALLS.read_text().partition("if __name__")[0]
    (directory / "node.py").write_text(f"""{source}
import time
from conclave import Program
CALLS = [\n{calls}]
class Node(Program):
    claims = ()
    shared = {"/var/lock/app" if n > 1 else None!r}
    number = None
    def main(self):
        os.makedirs("/var/lock/app", exist_ok=True)
        os.chdir("/var/lock/app")
        while True:
            time.sleep(1)
            self.result = self.number is not None and perform(CALLS[self.number])
""")
    behavior = find_model(str(directory / "node.py"))(n=n)._tables.behavior
    while True:
        with suppress(Retuned), without_collector(), ExitStack() as stack:
            processes = [behavior.new_process(me) for me in range(behavior.config.size)]
            for process in processes:
                stack.callback(process.close)
            return list(_drive(processes, steps))


def _drive(processes, steps):
    clocks = dict.fromkeys(range(len(processes)), 0)

    def run(me, event):
        pending = [(me, event)]
        for target, event in pending:  # the list grows during the loop
            processes[target].take(ActorMove(event._replace(now=clocks[target])))
            for receiver, packet in processes[target].sent:
                pending.append((receiver, ActorEvent(EventKind.MESSAGE, InternedMessage(packet), target)))

    for me in reversed(range(len(processes))):
        run(me, ActorEvent(EventKind.START))
    number = 0
    for me, call in steps:
        if call == CRASH:
            run(me, ActorEvent(EventKind.CRASH))
            run(len(processes) - 1, ActorEvent(EventKind.MESSAGE, InternedMessage(Reset()), me))
            run(me, ActorEvent(EventKind.START))
            continue
        vars(processes[me].actor).update(number=number)
        clocks[me] += 1
        run(me, ActorEvent(EventKind.TIMEOUT, Alarm.wait))
        yield vars(processes[me].actor).pop("result")
        number += 1


def compare(steps, directory, n):
    expected = on_linux(steps, directory / "real")
    actual = on_conclave(steps, directory / "virtual", n)
    calls = [step for step in steps if step[1] != CRASH]
    for k, (real, virtual) in enumerate(zip(expected, actual, strict=True)):
        assert virtual == real, "\n".join(map(str, [*zip(calls, expected, strict=True)][max(k - 8, 0) : k + 1]))


@pytest.mark.parametrize("seed", range(cases(4)))
@pytest.mark.parametrize("n", [1, 2], ids=["private", "shared"])
def test_names_and_contents(tmp_path, seed, n):
    random = Random(2 * seed + n)
    steps = []
    for _ in range(cases(20)):
        steps += [(me, call) for me in range(n) for call in OPENING]
        steps += [(random.randrange(n), random_call(random, ON_NAMES + ON_DESCRIPTORS.lstrip())) for _ in range(40)]
        steps.append((0, "tree()"))
    compare(steps, tmp_path, n)


@pytest.mark.parametrize("seed", range(cases(4)))
def test_locks_of_three_processes_that_crash(tmp_path, seed):
    random = Random(seed)
    calls = (CRASH if random.random() < 0.01 else random_call(random, ON_LOCKS) for _ in range(cases(1200)))
    steps = [(me, call) for me in range(3) for call in OPENING]
    # Random calls seldom show that a failed upgrade loses the shared lock.
    upgrades = (0, "SH"), (1, "SH"), (0, "EX"), (1, "EX")
    steps += [(me, f"fcntl.flock(fds[0], fcntl.LOCK_{kind} | fcntl.LOCK_NB)") for me, kind in upgrades]
    compare(steps + [(random.randrange(3), call) for call in calls], tmp_path, 3)
