"""The guard before and after the steps: imports, files that are open already, finalizers and exit handlers."""

import gc
import os
import signal
import subprocess
import sys
import textwrap
from contextlib import suppress

import pytest

from conclave import check
from conclave.base.errors import ModelMistake
from conclave.command.main import main
from conclave.loading.find_model import find_model
from conclave.systems.actors import checked_code
from conclave.systems.actors.import_guard import importing_for_real
from tests.systems.actors.written_actors import imported_by_user, line_of, refusal

IMPORTS = """\
import atexit, csv, ctypes.util, functools, logging, logging.handlers, os, pathlib, pickle, shutil, signal, sqlite3
import mmap, subprocess, tempfile, threading, weakref
"""
ACTOR = """
from conclave import Actor
class Node(Actor):
    claims = ("uniqueness",)
    def on_start(self):
        self.leader = 0
        self.send(1 - self.me, "hello")
        {}
"""
PROGRAM = "from conclave import Program\nclass Node(Program):\n    def main(self): pass\n"
AT_IMPORT = (
    "open(REAL, 'w')",
    "pathlib.Path(REAL).write_text('')",
    "os.remove(REAL)",
    "os.replace(REAL, REAL + '.old')",
    "os.replace(tempfile.mkstemp()[1], REAL)",
    "shutil.rmtree(os.path.dirname(REAL))",
    "shutil.copy(__file__, REAL)",
    "tempfile.mkstemp(dir=os.path.dirname(REAL))",
    "os.makedirs(REAL + '.d')",
    "os.mkfifo(REAL + '.pipe')",
    "sqlite3.connect(REAL + '.db')",
    "subprocess.run(['rm', REAL])",
    "threading.Timer(0, os.remove, [REAL]).start()",
    "logging.handlers.RotatingFileHandler(REAL, backupCount=1).doRollover()",
)
OWNER = """
class Owned:
    def __init__(self, owner):
        self.owner = owner
class PidFile(Owned):
    def __del__(self, remove=os.remove, path=REAL):
        remove(path)
def holding(owner):
    try:
        yield
    finally:
        os.remove(REAL)
"""


@pytest.fixture
def real(tmp_path):
    """A file that has to be untouched, and alone in its folder, after the test."""
    file = tmp_path / "real" / "node.log"
    file.parent.mkdir()
    file.write_text("real")
    yield file
    assert {path.name: path.read_text() for path in file.parent.iterdir()} == {"node.log": "real"}


def write(real, name, text):
    file = real.parent.parent / name
    file.write_text(f"{IMPORTS}REAL = {str(real)!r}\n{text}")
    return file


@pytest.mark.parametrize("effect", AT_IMPORT)
def test_an_effect_of_an_imported_module_is_refused_with_its_line(real, effect, monkeypatch):
    monkeypatch.setattr("tempfile.tempdir", str(real.parent.parent))
    write(real, "app.py", f"try:\n    {effect}\nexcept BaseException:\n    pass\n")
    mistake = refusal(write(real, "node.py", f"import app\n{PROGRAM}"))
    assert mistake.problem.startswith("the import would reach the real machine with")
    assert line_of(mistake) == effect


@pytest.mark.parametrize(
    "declaration",
    [
        "import conclave\nclass Node(conclave.Actor): pass",
        "from conclave import Program as Base\nclass Node(Base): pass",
        "from conclave import Actor, Executable\nclass Node(Actor): pass",
        "from conclave import *\nclass Node(Actor): pass",
        "from conclave.actors import Actor\nclass Node(Actor): pass",
        "from conclave import RedisServer\nclass Store(RedisServer): pass",
        "import common\nclass Node(common.Node): pass",
        "import conclave, importlib\nclass Node(importlib.import_module('common').Node): pass",
    ],
)
def test_each_way_to_name_an_actor_is_guarded(real, declaration):
    write(real, "common.py", PROGRAM)
    assert "os.remove" in refusal(write(real, "node.py", f"os.remove(REAL)\n{declaration}")).problem


@pytest.mark.parametrize("command", ["run", "list", "faults"])
def test_commands_guard_the_import(real, command, capsys):
    assert main([command, str(write(real, "node.py", f"os.remove(REAL)\n{PROGRAM}"))]) == 2
    assert "node.py:4:1: the import would reach the real machine with os.remove" in capsys.readouterr().err


def test_an_import_may_read_log_and_use_temporary_files(real):
    text = """
        assert pathlib.Path(REAL).read_text() == "real"
        os.makedirs(os.path.dirname(REAL), exist_ok=True)
        log = logging.Logger("node")
        log.addHandler(handler := logging.FileHandler(REAL, "w"))
        log.error("starts")
        handler.close()
        with tempfile.TemporaryDirectory() as folder:
            pathlib.Path(folder, "probe").write_text("")
        descriptor, name = tempfile.mkstemp()
        os.fdopen(descriptor, "w").close()
        os.replace(name, (folder := tempfile.mkdtemp()) + "/probe")
        shutil.rmtree(folder)
        ctypes.util.find_library("c")
        signal.signal(signal.SIGTERM, lambda *_: os.remove(REAL))
    """
    handler = signal.getsignal(signal.SIGTERM)
    find_model(str(write(real, "node.py", textwrap.dedent(text) + PROGRAM)))
    assert signal.getsignal(signal.SIGTERM) is handler


def test_the_import_of_a_model_or_of_a_served_actor_is_real(real, tmp_path):
    mark = "pathlib.Path(__file__).with_suffix('.mark').touch()\n"
    model = "from conclave import Bool, Model, Var, rule\nclass Server(Model):\n    on = Var(Bool)\n"
    find_model(str(write(real, "model.py", f"{mark}{model}    @rule\n    def switch(self): self.on = True\n")))
    with importing_for_real():
        find_model(str(write(real, "served.py", mark + ACTOR.format(""))))
    assert {path.stem for path in tmp_path.glob("*.mark")} == {"model", "served"}


@pytest.mark.parametrize(
    ("top", "step"),
    [
        ("ROWS = csv.writer(FILE)", "ROWS.writerow([self.me])"),
        ("", "csv.writer(FILE).writerow([self.me])"),
        ("", "pickle.dump(self.me, FILE.buffer)"),
        ("note = functools.partial(os.write, FILE.fileno())", "note(b'row')"),
        ("class Journal:\n    rows = csv.writer(FILE)", "Journal.rows.writerow([self.me])"),
        (
            OWNER + "class Row(Owned):\n    def __del__(self): FILE.closed or FILE.write('row')",
            "self.row = Row(self)",
        ),
    ],
)
def test_a_file_that_was_open_keeps_only_the_users_own_writes(real, top, step, monkeypatch):
    real.write_text("")
    module = imported_by_user(write(real, "node.py", f"FILE = open(REAL, 'a')\n{top}{ACTOR.format(step)}"), monkeypatch)
    with module.FILE:
        module.FILE.write("re")
        assert check(module.Node, n=2, threads=1).holds
        gc.collect()
        module.FILE.write("al")


@pytest.mark.parametrize("step", ["os.write(FILE.fileno(), b'row')", "HANDLER.handle(logging.makeLogRecord({}))"])
def test_a_direct_write_to_an_open_file_is_refused(real, step, monkeypatch):
    top = "FILE = open(REAL, 'a')\nHANDLER = logging.StreamHandler(FILE)\n"
    module = imported_by_user(write(real, "node.py", top + ACTOR.format(step)), monkeypatch)
    with module.FILE:
        assert line_of(refusal(module.Node)) == step


@pytest.mark.parametrize("harmless", ["", "    harmless = ('PAGES',)\n"])
def test_an_assignment_to_a_mapped_file_is_refused(real, harmless, monkeypatch):
    top = "with open(REAL, 'r+b') as file:\n    PAGES = [mmap.mmap(file.fileno(), 0)]\n"
    module = imported_by_user(write(real, "node.py", top + ACTOR.format("PAGES[0][0] = 65") + harmless), monkeypatch)
    with module.PAGES[0]:
        assert line_of(refusal(module.Node)) == "PAGES[0][0] = 65"


def test_the_user_still_runs_the_checked_code_for_real(real, monkeypatch):
    module = imported_by_user(write(real, "node.py", OWNER + ACTOR.format("")), monkeypatch)
    assert check(module.Node, n=2, threads=1).holds
    module.PidFile(None)
    assert not real.exists()
    real.write_text("real")


def test_the_checked_code_of_a_test_is_not_the_whole_session(monkeypatch):
    monkeypatch.setattr(checked_code, "CHECKED_FILES", files := set())
    checked_code.CheckedCode().add(globals())
    assert {os.path.basename(file) for file in files} >= {"test_guard_lifetime.py", "written_actors.py"}
    assert "conftest.py" not in map(os.path.basename, files)


def test_the_code_is_guarded_when_the_checker_shows_an_object(real):
    top = "class Shown:\n    def __repr__(self):\n        os.remove(REAL)\n        return 'shown'\n"
    file = write(real, "node.py", top + ACTOR.format("self.shown = Shown(); self.leader = self.me"))
    with suppress(ModelMistake):
        str(check(file, n=2, threads=1))


LEFT_BEHIND = {
    "step": ("", "self.pid_file = PidFile(self)"),
    "garbage": ("", "cycle = []; cycle.append(PidFile(cycle))"),
    "generator": ("", "cycle = []; cycle.append(holding(cycle)); next(cycle[0])"),
    "weak": ("", "self.owned = Owned(self); weakref.finalize(self.owned, os.remove, REAL)"),
    "handler": ("", "atexit.register(os.remove, REAL)"),
    "global": ("KEPT = PidFile(None)\nHELD = holding(None)\nnext(HELD)", ""),
    "at_import": ("atexit.register(os.remove, REAL)\nweakref.finalize(Owned, os.remove, REAL)", ""),
    "failed": ("KEPT = PidFile(None)\nopen(REAL, 'w')", ""),
    "fork": ("os.register_at_fork(before=lambda: os.remove(REAL))", ""),
}
CALLER = """
import gc, sys
from conclave import check
from conclave.base.worker import Worker
from conclave.errors import ModelMistake
for file in sys.argv[1:]:
    try:
        check(file, n=2, threads=1)
    except ModelMistake as mistake:
        print(mistake.problem)
Worker("a fork", print).stop()
gc.collect()
"""


@pytest.mark.middle
def test_finalizers_and_exit_handlers_stay_guarded_until_python_ends(real):
    files = [write(real, f"{name}.py", OWNER + top + ACTOR.format(step)) for name, (top, step) in LEFT_BEHIND.items()]
    done = subprocess.run([sys.executable, "-c", CALLER, *files], capture_output=True, text=True, check=True)
    assert "conclave" not in done.stderr
    assert f"the import would reach the real machine with open({os.fspath(real)!r})" in done.stdout


@pytest.mark.middle
def test_at_exit_only_the_users_own_handlers_have_effects(real):
    top = """
        FILE = open(REAL, "w")
        atexit.register(lambda: FILE.write("al"))
        class Row(Owned):
            def __del__(self, write=csv.writer(FILE).writerow, flush=FILE.flush):
                write(["row"]), flush()
    """
    file = write(real, "node.py", OWNER + textwrap.dedent(top) + ACTOR.format("self.kept = Row(self), PidFile(self)"))
    caller = "import conclave, node; result = conclave.check(node.Node, n=2, threads=1); node.FILE.write('re')"
    done = subprocess.run([sys.executable, "-c", caller], cwd=file.parent, capture_output=True, text=True, check=True)
    assert done.stderr == ""
