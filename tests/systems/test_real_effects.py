"""The second guard, with the first one switched off: nothing reaches a scratch file or a listener on the loopback."""

import os
import socket
import subprocess
import sys
import textwrap
import threading

import pytest

from conclave import check
from conclave.base.errors import ModelMistake
from conclave.systems.actors.real_effects import guarding_actor
from conclave.systems.actors.sandbox import CallMonitor
from conclave.systems.programs.loading import stand_ins
from tests.systems.actors.written_actors import line_of, refusal, written
from tests.systems.programs.jobs import Jobs

EFFECTS = {
    "os.remove({file!r})": "os.remove",
    "os.open({file!r}, os.O_WRONLY | os.O_TRUNC)": "open",
    "os.fdopen(os.open({file!r} + '2', os.O_CREAT))": "open",
    "os.rename({file!r}, {file!r} + '2')": "os.rename",
    "os.truncate({file!r}, 0)": "os.truncate",
    "os.mkdir({file!r} + '2')": "os.mkdir",
    "os.symlink({file!r}, {file!r} + '2')": "os.symlink",
    "socket.socket().connect(('127.0.0.1', {port}))": "socket.connect",
    "os.kill({pid}, 0)": "os.kill",
    "os.system('rm ' + {file!r})": "os.system",
    "subprocess.run(['rm', {file!r}])": "subprocess.Popen",
    "threading.Thread(target=os.remove, args=[{file!r}]).start()": "_thread.start_joinable_thread",
}
SWALLOWING = "try:\n    {}\nexcept BaseException:\n    pass"


@pytest.fixture
def targets(tmp_path):
    """What the effects aim at. It has to be untouched after the test."""
    folder = tmp_path / "real"
    folder.mkdir()
    (folder / "lock").write_text("real")
    with socket.create_server(("127.0.0.1", 0)) as listener:
        yield {"file": str(folder / "lock"), "port": listener.getsockname()[1], "pid": os.getpid()}
        listener.setblocking(False)
        with pytest.raises(BlockingIOError):
            listener.accept()
    assert {path.name: path.read_text() for path in folder.iterdir()} == {"lock": "real"}


@pytest.fixture
def without_monitor(monkeypatch):
    monkeypatch.setattr(CallMonitor, "_refuse", lambda *_: None)


@pytest.fixture
def leaky_jobs(tmp_path, monkeypatch):
    """Programs find the checker's own modules in ``sys.real``."""
    monkeypatch.setattr(sys, "real", (os, socket, subprocess, threading), raising=False)
    exact = stand_ins.is_passed
    monkeypatch.setattr(
        stand_ins, "is_passed", lambda module, name, value: name == "real" or exact(module, name, value)
    )
    return Jobs(tmp_path)


@pytest.mark.quick
@pytest.mark.filterwarnings("ignore::ResourceWarning")
def test_a_program_is_stopped(leaky_jobs, targets):
    for effect, event in EFFECTS.items():
        call = SWALLOWING.format(effect.format(**targets))
        for source in (call, f"exec({call!r})"):  # the handlers of generated code are not rewritten
            with pytest.raises(ModelMistake, match=f"the program would reach the real machine with {event}") as caught:
                leaky_jobs.run(f"import sys\nos, socket, subprocess, threading = sys.real\n{source}")
            assert caught.value.position.line == (4 if source is call else 3)


def test_a_real_function_is_stopped_as_a_callback(leaky_jobs, targets):
    with pytest.raises(ModelMistake, match=r"os\.remove"):
        leaky_jobs.run(f"import sys, _thread\n_thread.start_new_thread(sys.real[0].remove, ({targets['file']!r},))")


@pytest.mark.filterwarnings("ignore::ResourceWarning")
@pytest.mark.parametrize("effect", EFFECTS)
def test_an_actor_is_stopped(tmp_path, without_monitor, targets, effect):
    call = effect.format(**targets)
    mistake = refusal(written(tmp_path, SWALLOWING.format(call), top="import subprocess"))
    assert mistake.problem.startswith(f"the actor would reach the real machine with {EFFECTS[effect]}")
    assert line_of(mistake) == call


def test_an_import_in_a_step_is_guarded(tmp_path, targets, monkeypatch):
    monkeypatch.syspath_prepend(tmp_path)
    (tmp_path / "cleaning.py").write_text(f"import os\nos.remove({targets['file']!r})")
    assert "os.remove" in refusal(written(tmp_path, "import cleaning")).problem


def test_the_end_of_run_is_guarded(tmp_path, targets):
    text = f"""
        import os
        from conclave import Actor
        class Tidy(Actor):
            async def run(self):
                try:
                    while True:
                        await self.sleep(1)
                finally:
                    os.remove({targets["file"]!r})
    """
    (tmp_path / "tidy.py").write_text(textwrap.dedent(text))
    assert "os.remove" in refusal(tmp_path / "tidy.py").problem


def test_an_invariant_is_guarded(tmp_path, without_monitor, targets):
    file = written(tmp_path, "pass", body=f"@invariant\ndef tidy(self):\n    return not os.remove({targets['file']!r})")
    with pytest.raises(ModelMistake, match=r"os\.remove"):
        check(file, properties="tidy", n=2)


def test_an_actor_prints_nothing_into_a_file_that_its_import_has_opened(tmp_path, targets, monkeypatch):
    with open(targets["file"], "a") as file:
        monkeypatch.setattr(sys, "journal", file, raising=False)
        actor = written(tmp_path, "print('leads', file=sys.journal, flush=True)\nself.leader = 0", top="import sys")
        assert check(actor, properties="uniqueness", n=2).holds


def test_the_checker_still_writes_bytecode_and_its_cache(tmp_path, monkeypatch):
    jobs = Jobs(tmp_path)
    monkeypatch.setattr(sys, "dont_write_bytecode", False)
    monkeypatch.setattr(sys, "pycache_prefix", str(tmp_path / "bytecode"))
    (tmp_path / "imported_in_a_step.py").write_text("")
    monkeypatch.syspath_prepend(tmp_path)
    assert check(written(tmp_path, "import imported_in_a_step\nself.leader = 0"), properties="uniqueness", n=2).holds
    assert any((tmp_path / "bytecode").rglob("imported_in_a_step.*.pyc"))

    monkeypatch.setenv("CONCLAVE_CACHE_DIR", str(tmp_path / "cache"))
    jobs.run("import tabnanny")
    assert any((tmp_path / "cache" / "programs").iterdir())


def test_other_threads_and_later_code_are_not_guarded(tmp_path):
    begin = threading.Event()
    other = threading.Thread(target=lambda: begin.wait() and (tmp_path / "report").write_text("written"))
    other.start()
    with guarding_actor():
        begin.set()
        other.join()
        assert (tmp_path / "report").read_text() == "written"
        sys.audit("library.event")
    (tmp_path / "report").unlink()
