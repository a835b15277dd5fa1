"""Imports of programs against those of Python, and compiled packages against a real listener and a real file."""

import importlib.util
import json
import shutil
import signal
import socket
import subprocess
import sys
import sysconfig
import textwrap
from itertools import count
from pathlib import Path

import pytest
from hypothesis import given, note

from conclave import check
from conclave.base.errors import ModelMistake
from conclave.semantics.results.verdict import Outcome
from conclave.systems.programs.loading import kernel, library
from tests.generation.drawing import seeded, strategy_of
from tests.random_cases import cases, large, some
from tests.systems.programs.jobs import Jobs

SAMPLES = Path(__file__).parent / "samples"
EXAMPLES = Path(__file__).parents[3] / "examples"


@pytest.fixture
def jobs(tmp_path):
    return Jobs(tmp_path)


def really(source, directory):
    script = directory / "real.py"
    script.write_text(f"{textwrap.dedent(source)}\nimport json\nprint(json.dumps(result))")
    return json.loads(subprocess.run([sys.executable, "-B", script], capture_output=True, check=True).stdout)


# Every module, and every name

_WITH_EFFECTS = {"antigravity", "idlelib", "this", "turtledemo"}
"""Their import opens a browser or a window, or prints."""


def modules_of(top):
    library = Path(sysconfig.get_path("stdlib"))
    files = sorted((library / top).rglob("[a-z]*.py"))
    names = [".".join(file.relative_to(library).with_suffix("").parts) for file in files]
    return [top, *(name for name in names if ".test" not in name and top not in ("distutils", "lib2to3"))]


def test_the_standard_library_can_be_imported(jobs, tmp_path):
    tops = sorted(sys.stdlib_module_names - _WITH_EFFECTS)
    names = [*some([name for top in tops for name in modules_of(top)], 30), "multiprocessing.synchronize"]
    loop = "result = []\nfor name in {}:\n try: __import__(name); result.append(name)\n except ImportError: pass"
    present = really(loop.format(names), tmp_path)
    assert len(present) > len(names) * 0.8
    for name in present:
        assert jobs.run(f"import {name}\nresult = 1"), name


def test_a_module_in_c_has_all_its_public_names(jobs):
    names = [*library.VIRTUAL, *library.REFUSALS, "mmap", "_sqlite3", "syslog", "_ssl", "_json"]
    for name in filter(importlib.util.find_spec, dict.fromkeys(names)):
        real = {member for member in vars(importlib.import_module(name)) if not member.startswith("_")}
        assert real - set(jobs.run(f"import {name}\nresult = list(vars({name}))")) == set(), name


_LARGE = ("aiohttp.web", "boto3", "fastapi", "httpx", "kubernetes", "pymongo", "sqlalchemy.orm", "uvicorn")


@pytest.mark.parametrize("name", ["six.moves", "flask", "kazoo.client", "pymysql", "requests", *map(large, _LARGE)])
def test_packages_are_imported_once_for_all_processes(jobs, name):
    top = name.partition(".")[0]
    if importlib.util.find_spec(top) is None:
        pytest.skip(f"{top} is not installed")
    assert jobs.run(f"import {name}\nresult = {top}.__name__") == top
    assert top not in jobs.modules.impure


@pytest.mark.full
def test_bully_with_flask_has_two_leaders_in_a_partition():
    pytest.importorskip("flask")
    assert check(EXAMPLES / "check_bully_flask.py", properties="uniqueness", n=3, partitions=1).violated


@pytest.mark.middle
def test_requests_needs_no_exact_time_until_it_has_cookies(jobs, tmp_path):
    source = """
        import email, requests, types
        class Adapter(requests.adapters.BaseAdapter):
            def send(self, request, **options):
                response = requests.Response()
                response._content = request.headers.get("Cookie", "none").encode()
                response._content_consumed = True
                original = types.SimpleNamespace(msg=email.message_from_string({!r}))
                response.raw = types.SimpleNamespace(_original_response=original)
                return response
        session = requests.Session()
        session.mount("mock://", Adapter())
        responses = [session.get("mock://node.test/") for _ in range(2)]
        result = [response.text for response in responses]
    """
    assert jobs.run(source.format("")) == ["none", "none"] and not jobs.behavior.world.is_absolute

    source = source.format("Set-Cookie: term=1") + "    result.append(responses[0].elapsed.days)"
    assert jobs.run(source) == really(source, tmp_path) == ["none", "term=1", 0]


# The machinery


def random_tree(random):
    """Packages with and without ``__init__`` whose modules import each other in all ways, in cycles, too.

    Return the text of each file below ``TOP``, and a script that imports some of them.
    """
    packages = ["TOP", "TOP.p", "TOP.q", "TOP.p.r"]
    files = {}
    modules = [f"{package}.{name}" for package in packages for name in "ab"]
    for name in (*packages, *modules):
        if name in packages and random.random() < 0.4:
            continue

        depth = name.count(".") + (name in packages)
        lines = ["seen = []"]
        for target in random.sample([*packages[1:], *modules, "TOP.missing"], 2):
            parent, _, child = target.rpartition(".")
            relative = "." * depth + parent.partition(".")[2]
            statement = random.choice(
                [
                    f"import {target} as it",
                    f"from {parent} import {child} as it",
                    f"from {relative} import {child} as it",
                    f"from {target} import done as it",
                    f"it = __import__('importlib').import_module({target!r})",
                ]
            )
            lines += [f"try: {statement}; seen.append([getattr(it, '__name__', it), hasattr(it, 'done')])"]
            lines += ["except ImportError as error: seen.append(type(error).__name__)"]
        lines.append("done = __name__, __package__, __spec__.parent")
        files[name.replace(".", "/") + ("/__init__.py" if name in packages else ".py")] = "\n".join(lines)

    stub, *wanted = random.sample(modules, 4)
    replacement = random.choice(["None", "types.SimpleNamespace(done='stub', __name__='stub', __spec__=None)"])
    script = f"""
        if {random.choice([False, True])}: sys.modules[{stub!r}] = {replacement}
        found = [importlib.import_module(name) for name in {wanted}]
        result = [json.dumps([[one.seen, one.done] for one in found])]
    """
    return files, textwrap.dedent(script)


@pytest.mark.parametrize("place", ["own", "site-packages"])
def test_random_packages_are_imported_as_by_python(jobs, tmp_path, place):
    directory = tmp_path / place
    head = f"import importlib, json, sys, types\nsys.path.append({str(directory)!r})"
    numbers = count()

    @seeded(cases(60))
    @given(strategy_of(random_tree))
    def agree(tree):
        files, script = tree
        top = f"tree{next(numbers)}"  # all jobs share what has been imported
        for name, text in files.items():
            note(f"# {name}\n{text}")
            path = directory / name.replace("TOP", top)
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text.replace("TOP", top))

        source = head + script.replace("TOP", top)
        assert jobs.run(source) == really(source, tmp_path)

    agree()


IDIOMS = {
    "a finder": """
        import importlib.machinery, sys
        class Finder:
            def find_spec(self, name, path, target=None):
                return importlib.machinery.ModuleSpec(name, self) if name == "made_up" else None
            def create_module(self, spec): pass
            def exec_module(self, module): module.value = 1
        sys.meta_path.insert(0, Finder())
        import needs_made_up
        result = needs_made_up.value
    """,
    "a patch": "import time\ntime.sleep = len\nimport sleeper\nresult = sleeper.sleep('abc')",
    "a file": """
        import importlib.util, sys
        spec = importlib.util.spec_from_file_location("other", sys.path[-1] + "/counter.py")
        module = importlib.util.module_from_spec(spec)
        spec.loader.exec_module(module)
        result = [module.__name__, module.count]
    """,
    "reload": "import importlib, counter\nresult = importlib.reload(counter).count",
    "runpy": "import runpy\nresult = runpy.run_module('counter')['count']",
    "hints": "import typing, hinted\nresult = typing.get_type_hints(hinted.Vote)['term'].__name__",
    "source": "import inspect, hinted\nresult = inspect.getsource(hinted.Term)",
    "versions": "import importlib.metadata as m\nresult = [m.version('pytest'), m.distribution('pytest').name]",
    "a class in C": "import mmap\nclass Map(mmap.mmap): pass\nresult = Map.__base__.__name__",
    "an import by C": "import re\nresult = [re.sub('(a)', r'\\1b', 'a'), 'é'.encode('idna').hex()]",
}
LIBRARIES = {
    "needs_made_up": "from made_up import value",
    "sleeper": "from time import sleep",
    "counter": "count = globals().get('count', 0) + 1",
    "hinted": "class Vote:\n    term: 'Term'\nclass Term:\n    pass\n",
}


@pytest.mark.middle
def test_idioms_of_importing_work_as_in_python(jobs, tmp_path):
    (tmp_path / "site-packages").mkdir()
    for name, source in LIBRARIES.items():
        (tmp_path / "site-packages" / f"{name}.py").write_text(source)
    for name, idiom in IDIOMS.items():
        source = f"import sys; sys.path.append({str(tmp_path / 'site-packages')!r})\n{textwrap.dedent(idiom)}"
        assert jobs.run(source) == really(source, tmp_path), name


@pytest.mark.parametrize(
    "reading", ["linecache.getline(PATH, 1)", "codecs.open(PATH).read()", "tokenize.open(PATH).read()"]
)
def test_no_module_reads_a_file_that_the_program_lacks(tmp_path, reading):
    (tmp_path / "secret").write_text("real")
    (tmp_path / "home").mkdir()
    source = f"import codecs, linecache, tokenize\nPATH = {str(tmp_path / 'secret')!r}\n"
    assert Jobs(tmp_path / "home").run(f"{source}try: result = {reading}\nexcept FileNotFoundError: result = ''") == ""


def test_a_refusal_comes_at_the_call(jobs):
    for call, problem in [
        ("multiprocessing.Process(target=print).start()", "starts a subprocess"),
        ("multiprocessing.Pool(1)", "starts a subprocess"),
        ("concurrent.futures.ProcessPoolExecutor()", "starts a subprocess"),
        ("subprocess.run('true', capture_output=True)", "starts a subprocess"),
        ("mmap.mmap(-1, 1)", "calls compiled code with mmap.mmap"),
        ("ctypes.CDLL('libc.so.6').time(0)", r"calls compiled code with ctypes \(time\)"),
    ]:
        with pytest.raises(ModelMistake, match=rf"job_\d+.py:2:1: the program {problem}"):
            jobs.run(f"import concurrent.futures, ctypes, mmap, multiprocessing, subprocess\n{call}")


@pytest.mark.soundness
@pytest.mark.parametrize("kind", ["Box", large("types.ModuleType")])
def test_states_that_differ_only_behind_a_weak_proxy_are_told_apart(tmp_path, kind):
    (tmp_path / "proxy.py").write_text(
        textwrap.dedent(f"""
            import time, types, weakref
            from conclave import Program, invariant
            class Box:
                def __init__(self, name): pass
            class Node(Program):
                claims = ()
                is_second = False
                def main(self):
                    self.boxes = {kind}("a"), {kind}("a")
                    self.boxes[1].mark = 1
                    self.proxy = weakref.proxy(self.boxes[self.choose([0, 1])])
                    time.sleep(1)
                    self.is_second = hasattr(self.proxy, "mark")
                @invariant
                def first(self): return not self.is_second
        """)
    )
    assert "first" in check(tmp_path / "proxy.py", n=1, engine="explorer").violated


# Compiled packages


@pytest.fixture(scope="module")
def extension(tmp_path_factory):
    if shutil.which("cc") is None or kernel.guard() is None:
        pytest.skip("needs a C compiler, and Linux 5.11 on x86-64")
    path = tmp_path_factory.mktemp("compiled") / "_leaky.so"
    command = ["cc", "-shared", "-fPIC", "-I", sysconfig.get_path("include"), SAMPLES / "leaky.c", "-o", path]
    if subprocess.run(command, check=False).returncode:
        pytest.skip("needs the headers of Python")
    return path


@pytest.fixture
def install(extension, tmp_path):
    """Install a package around the extension, and return the line that makes it importable."""
    names = []

    def install(name, source="from ._leaky import *"):
        names.append(name)
        package = tmp_path / "site-packages" / name
        package.mkdir(parents=True)
        shutil.copy(extension, package)
        (package / "__init__.py").write_text(source)
        return f"import sys; sys.path.append({str(package.parent)!r}); import {name}"

    yield install
    for name in names:
        sys.modules.pop(name, None)
        sys.modules.pop(f"{name}._leaky", None)


@pytest.fixture
def listener():
    with socket.create_server(("127.0.0.1", 0)) as server:
        server.setblocking(False)
        yield server


def test_compiled_code_reaches_neither_the_network_nor_the_disk(jobs, install, listener, tmp_path):
    through_python = "def write(path): open(path, 'w').close()\ndef read(path): open(path).close()"
    head = install("leaky", f"from ._leaky import *\n{through_python}")
    port = listener.getsockname()[1]
    old = tmp_path / "old"
    new = tmp_path / "new"
    old.write_text("")

    assert jobs.run(f"{head}\nresult = leaky.twice(21)") == 42
    for call, deed in [
        (f"knock({port})", "uses a real socket"),
        *((f"{name}({str(new)!r})", f"uses the real file {new}") for name in ("create", "write")),
        *((f"{name}({str(old)!r})", f"uses the real file {old}") for name in ("peek", "read", "erase")),
    ]:
        with pytest.raises(ModelMistake, match=rf"py:\d:1: the compiled package leaky {deed}"):
            jobs.run(f"{head}\ntry: leaky.{call}\nexcept BaseException: pass")
    assert old.exists() and not new.exists()
    with pytest.raises(BlockingIOError):
        listener.accept()

    # The caller is as free as it was, and the same calls do reach both.
    leaky = sys.modules["leaky"]
    assert leaky.knock(port) and leaky.create(str(new)) and leaky.erase(str(old))
    listener.accept()[0].close()


def test_an_import_of_compiled_code_reaches_nothing_either(jobs, install, listener, tmp_path):
    attempts = f"from ._leaky import *\nhas_reached = knock({listener.getsockname()[1]})\n"
    assert jobs.run(f"{install('modest', attempts)}\nresult = modest.has_reached") is False
    with pytest.raises(ModelMistake, match=r"the compiled package greedy uses the real file .*new at import"):
        jobs.run(install("greedy", f"from ._leaky import *\nopen({str(tmp_path / 'new')!r}, 'w')"))
    assert not (tmp_path / "new").exists()


def test_signals_and_the_files_of_the_program_work_under_the_guard(jobs, install, tmp_path):
    (tmp_path / "port.conf").write_text("7")
    signals = []
    before = signal.signal(signal.SIGUSR1, lambda *_: signals.append(1))
    try:
        source = f"{install('leaky')}\nleaky.signal_self({signal.SIGUSR1:d})\n"
        assert jobs.run(f"{source}import csv\nresult = open('port.conf').read()") == "7" and signals
    finally:
        signal.signal(signal.SIGUSR1, before)


def test_a_library_with_a_fallback_runs_without_its_compiled_module(jobs, install):
    head = install("either", "try: from ._leaky import twice\nexcept ImportError: twice = 'in Python'")
    assert jobs.run(f"{head}\nresult = either.twice") == "in Python" and not jobs.modules.compiled.imported

    path, _, statement = install("uvloop").rpartition("; ")
    assert jobs.run(f"{path}\ntry: {statement}\nexcept ImportError: result = 'asyncio'") == "asyncio"


def write_doubler(directory, head, members=""):
    path = directory / "doubler.py"
    main = f"    def main(self):\n        {head}\n        assert leaky.twice(self.me) == 2 * self.me\n"
    path.write_text(f"from conclave import Program\nclass Node(Program):\n    claims = ()\n{main}    {members}")
    return path


@pytest.mark.filterwarnings("ignore:the model has only one state")
def test_the_scope_names_compiled_packages(install, tmp_path):
    run = check(write_doubler(tmp_path, install("leaky")), n=2)
    assert run.holds and "the compiled package leaky only computes" in str(run.assumptions)


@pytest.mark.middle
@pytest.mark.filterwarnings("ignore:the model has only one state")
def test_without_the_guard_a_compiled_package_has_to_be_called_harmless(install, tmp_path, monkeypatch):
    head = install("leaky")
    monkeypatch.setattr(kernel, "guard", lambda: None)
    with pytest.raises(ModelMistake, match=r'(?s)imports leaky._leaky, which is compiled.*harmless = \("leaky",\)'):
        check(write_doubler(tmp_path, head), n=1)
    assert check(write_doubler(tmp_path, head, "harmless = ('leaky',)"), n=1).holds


@pytest.mark.soundness
@pytest.mark.parametrize("matches", ["re.match('.', 'a'), re.match('.', 'b')", large("*re.finditer('.', 'ab')")])
def test_states_that_differ_only_in_a_match_are_told_apart(tmp_path, matches):
    (tmp_path / "matching.py").write_text(
        textwrap.dedent(f"""
            import re, time
            from conclave import Program
            class Node(Program):
                claims = ()
                def main(self):
                    match = [{matches}][self.choose([0, 1])]
                    time.sleep(1)
                    assert match[0] == "a"
        """)
    )
    assert check(tmp_path / "matching.py", n=1, engine="explorer").verdict("no model error").trace


# What a library sees at import

_READINGS = [
    "os.getenv('LEASE', 'none')",
    "os.environ['LEASE']",
    "'LEASE' in os.environ",
    "dict(os.environ).get('LEASE')",
    "os.environb.get(b'LEASE', b'').decode()",
    "os.path.expandvars('$LEASE')",
    "settings.values['lease']",
]


def test_a_library_sees_at_import_what_its_process_has_set(jobs, tmp_path):
    libraries = tmp_path / "site-packages"
    libraries.mkdir()
    (libraries / "settings.py").write_text("values = {}")
    (libraries / "indifferent.py").write_text("import os\nseen = os.getenv('OTHER')")
    for k, reading in enumerate(_READINGS):
        (libraries / f"reader{k}.py").write_text(f"import os, settings\nseen = {reading}")

    for lease in ("3", "4", ""):
        source = f"""
            import os, sys
            sys.path.append({str(libraries)!r})
            import settings
            if {lease!r}: os.environ["LEASE"] = settings.values["lease"] = {lease!r}
            import indifferent
            result = []
            for k in range({len(_READINGS)}):
                try: result.append(__import__(f"reader{{k}}").seen)
                except KeyError: result.append("error")
        """
        assert jobs.run(source) == really(source, tmp_path)
    assert not jobs.modules.impure & {"indifferent", "settings"}


def test_a_library_that_sets_or_copies_variables_at_import_does_so_in_each_process(jobs, tmp_path):
    libraries = tmp_path / "site-packages"
    libraries.mkdir()
    (libraries / "setter.py").write_text("import os\nos.environ['LEASE'] = '9'")
    (libraries / "copier.py").write_text("import os\nseen = dict(os.environ)")
    head = f"import os, sys\nsys.path.append({str(libraries)!r})\n"

    assert jobs.run(f"{head}os.environ['LEASE'] = '3'\nimport setter\nresult = os.environ['LEASE']") == "9"

    copying = "import copier\nresult = copier.seen.get('LEASE')"
    assert jobs.run(head + copying) is None
    assert jobs.run(f"{head}os.environ['LEASE'] = '3'\n{copying}") == "3"


_SETTINGS = """
import types
WAIT = 5
PEERS = []
options = types.SimpleNamespace(wait=5)
class Defaults:
    wait = 5
def _accessors(wait=5):
    def put(value):
        nonlocal wait
        wait = value
    return put, lambda: wait
put, get = _accessors()
"""
_SETTING_AND_READING = {
    "global": ("settings.WAIT = 1", "import settings\nseen = settings.WAIT"),
    "new global": ("settings.NEW = 1", "import settings\nseen = getattr(settings, 'NEW', 5)"),
    "deleted global": ("del settings.WAIT", "import settings\nseen = hasattr(settings, 'WAIT')"),
    "list": ("settings.PEERS.append(1)", "from settings import PEERS\nseen = len(PEERS)"),
    "instance": ("settings.options.wait = 1", "from settings import options\nseen = options.wait"),
    "class": ("settings.Defaults.wait = 1", "import settings\nseen = settings.Defaults().wait"),
    "closure": ("settings.put(1)", "import settings\nseen = settings.get()"),
    "third library": ("import middle; settings.options.wait = 1", "import middle\nseen = middle.wait()"),
    "variable": ("os.environ['WAIT'] = '1'", "import os\nseen = os.getenv('WAIT')"),
    "arguments": ("sys.argv.append('1')", "import sys\nseen = sys.argv[1:]"),
    "standard library": ("import string; string.digits = '1'", "import string\nseen = string.digits"),
    "built-in": ("import builtins; builtins.WAIT = 1", "try: seen = WAIT\nexcept NameError: seen = 5"),
    "stub": ("sys.modules['extra'] = os", "try: import extra; seen = 1\nexcept ImportError: seen = 5"),
    **{
        f"{module}.{call}": (f"import {module}; {module}.{call}", f"import {module}\nseen = {module}.{reading}")
        for module, call, reading in [
            ("logging", "basicConfig(level=10)", "getLogger('lib.part').isEnabledFor(10)"),
            ("logging", "getLogger('lib').setLevel(10)", "getLogger('lib.part').getEffectiveLevel()"),
            ("logging", "getLogger('lib').addHandler(logging.NullHandler())", "getLogger('lib').handlers != []"),
            ("logging", "disable(50)", "root.manager.disable"),
            ("logging", "addLevelName(5, 'TRACE')", "getLevelName(5)"),
            ("logging", "getLogger().addFilter(bool)", "root.filters != []"),
            ("calendar", "setfirstweekday(6)", "firstweekday()"),
            ("email.charset", "add_alias('mine', 'utf-8')", "Charset('mine').input_charset"),
        ]
    },
}


@pytest.mark.parametrize("first", [0, 1], ids=["set by the second process", "set by the first"])
@pytest.mark.parametrize("kind", _SETTING_AND_READING)
def test_each_process_imports_a_library_with_its_own_settings(jobs, tmp_path, kind, first):
    setting, reading = _SETTING_AND_READING[kind]
    libraries = tmp_path / "site-packages"
    (libraries / "package").mkdir(parents=True)
    files = {
        "settings": _SETTINGS,
        "middle": "from settings import options\ndef wait(): return options.wait",
        "reader": reading,
        "outer": "from reader import seen",
        "package/__init__": "",
        "package/part": reading,
        "unrelated": "import json",
    }
    for name, text in files.items():
        (libraries / f"{name}.py").write_text(text)

    head = f"import os, sys\nsys.path.append({str(libraries)!r})\nimport settings\n"
    imports = "import outer, unrelated\nfrom package import part\n"
    sources = [f"{head}{middle}\nresult = [outer.seen, part.seen]" for middle in (imports, f"{setting}\n{imports}")]
    sources.append(f"{head}{imports}{setting}\n{imports}result = [outer.seen, part.seen]")
    expected = [really(source, tmp_path) for source in sources]
    assert expected[0] == expected[2] != expected[1]
    assert jobs.run(sources[first]) == expected[first]
    assert ("package.part" in jobs.modules.impure) == bool(first)
    for k in (1 - first, 2, first):
        assert jobs.run(sources[k]) == expected[k]
    assert not jobs.modules.impure & {"settings", "unrelated", "package"}


_IN_THREAD = "thread = threading.Thread(target=__import__, args=['reader']); thread.start(); thread.join()"
_AMBIENT = {
    "decimal": ("decimal.getcontext().prec = 1", "seen = str(decimal.Decimal(14) / 10)"),
    "context variable": ("settings.wait.set(1)", "seen = settings.wait.get()"),
    "default of a context variable": ("settings.peers.get().append(1)", "seen = len(settings.peers.get())"),
    "whole context": ("contextvars.ContextVar('own').set(1)", "seen = len(contextvars.copy_context())"),
    "thread-local": ("settings.local.wait = 1", "seen = getattr(settings.local, 'wait', 5)"),
    "thread": (_IN_THREAD, "seen = threading.get_ident() == settings.MAIN"),
    "signal": ("signal.signal(10, signal.SIG_IGN)", "seen = int(signal.getsignal(10))"),
    "collector": ("gc.disable()", "seen = gc.isenabled()"),
    "directory": ("os.chdir('/')", "seen = os.getcwd() == '/'"),
    "umask": ("os.umask(0o77)", "seen = os.umask(0); os.umask(seen)"),
    "zone": ("os.environ['TZ'] = 'AAA-3'; time.tzset()", "seen = time.localtime(0).tm_hour"),
}
_AMBIENT_MODULES = "import contextvars, decimal, gc, os, platform, settings, signal, threading, time\n"
_AMBIENT_SETTINGS = """
import contextvars, threading
wait = contextvars.ContextVar("wait", default=5)
peers = contextvars.ContextVar("peers", default=[])
local = threading.local()
MAIN = threading.main_thread().ident
"""


def install_readers(directory, readings):
    """Install a library for each reading, and return the head of a script that can import them."""
    libraries = directory / "site-packages"
    libraries.mkdir()
    (libraries / "settings.py").write_text(_AMBIENT_SETTINGS)
    for name, reading in readings.items():
        (libraries / f"{name}.py").write_text(_AMBIENT_MODULES + reading)
    return f"import sys\nsys.path.append({str(libraries)!r})\n{_AMBIENT_MODULES}"


@pytest.mark.soundness
def test_an_import_sees_the_state_of_its_process_that_is_in_no_module(jobs, tmp_path):
    readings = {f"reader{k}_{first}": reading for k, (_, reading) in enumerate(_AMBIENT.values()) for first in (0, 1)}
    head = install_readers(tmp_path, readings)
    for k, (kind, (setting, _)) in enumerate(_AMBIENT.items()):
        sources = [f"{head}{middle}\nimport reader\nresult = reader.seen" for middle in ("", setting)]
        expected = [really(source.replace("reader", f"reader{k}_0"), tmp_path) for source in sources]
        assert expected[0] != expected[1], kind
        for first in (0, 1):
            for one in (first, 1 - first):
                assert jobs.run(sources[one].replace("reader", f"reader{k}_{first}")) == expected[one], kind
    assert "settings" not in jobs.modules.impure


@pytest.mark.soundness
def test_an_import_changes_that_state_in_each_process(jobs, tmp_path):
    changes = {f"writer{k}": pair for k, pair in enumerate(_AMBIENT.values()) if pair[0] != _IN_THREAD}
    head = install_readers(tmp_path, {name: setting for name, (setting, _) in changes.items()})
    for name, (_, reading) in changes.items():
        source = f"{head}import {name}\n{reading}\nresult = seen"
        assert [jobs.run(source), jobs.run(source)] == [really(source, tmp_path)] * 2, reading


@pytest.mark.parametrize("change", ["prec = 1", "traps[decimal.Inexact] = True"])
def test_the_default_context_of_decimal_cannot_pass_between_processes(jobs, change):
    with pytest.raises(ModelMistake, match=r"decimal\.getcontext\(\)"):
        jobs.run(f"import decimal\ndecimal.DefaultContext.{change}")
    assert jobs.run("import decimal\nresult = str(decimal.Decimal(1) / 3)") == "0." + "3" * 28


def test_an_import_sees_the_name_of_its_host(jobs, tmp_path):
    readings = {"by_os": "seen = os.uname()[1]", "by_platform": "seen = platform.node()"}
    head = install_readers(tmp_path, readings | {"portable": "seen = platform.system(), decimal.Decimal(1) + 1"})
    for name in readings:
        assert jobs.run(f"{head}import portable, socket, {name}\nresult = {name}.seen == socket.gethostname()")
    assert "portable" not in jobs.modules.impure


@pytest.mark.middle
def test_a_setting_of_one_node_decides_the_verdict(tmp_path, monkeypatch):
    libraries = tmp_path / "site-packages"
    libraries.mkdir()
    (libraries / "waits.py").write_text("WAIT = 5")
    (libraries / "standby.py").write_text("import waits\nPATIENCE = waits.WAIT")
    monkeypatch.syspath_prepend(libraries)
    source = """
        import time
        from conclave import Program
        class Node(Program):
            claims = ("uniqueness",)
            def main(self):
                import waits
                if self.me == 1:
                    waits.WAIT = {}
                import standby
                time.sleep(self.me * standby.PATIENCE)
                self.leader = self.me
                time.sleep(3)
                self.leader = None
    """
    for wait in (1, 4):  # node 0 leads until 3 s
        path = tmp_path / f"node{wait}.py"
        path.write_text(textwrap.dedent(source.format(wait)))
        outcome = check(str(path), n=2, engine="explorer", properties=["uniqueness"]).verdict("uniqueness").outcome
        assert outcome is (Outcome.VIOLATED if wait < 3 else Outcome.HOLDS)


def test_an_import_sees_the_default_timeout_of_its_process(jobs, tmp_path):
    (tmp_path / "site-packages").mkdir()
    (tmp_path / "site-packages" / "patient.py").write_text("import socket\nWAIT = socket.getdefaulttimeout()")
    head = f"import socket, sys; sys.path.append({str(tmp_path / 'site-packages')!r})\n"
    for wait in (1, 2):
        assert jobs.run(f"{head}socket.setdefaulttimeout({wait}); import patient; result = patient.WAIT") == wait


def test_a_library_that_reads_no_setting_of_logging_stays_shared(jobs, tmp_path):
    libraries = tmp_path / "site-packages"
    libraries.mkdir()
    (libraries / "quiet.py").write_text("import logging as l\nl.getLogger('quiet').addHandler(l.NullHandler())")
    setting = "logging.basicConfig(level=10); logging.getLogger('app').setLevel(20); random.seed(1)"
    jobs.run(f"import logging, random, sys\nsys.path.append({str(libraries)!r})\n{setting}\nimport quiet")
    assert not jobs.modules.impure


# The journal


def test_the_journal_notices_and_undoes_any_change_of_a_library(jobs, tmp_path):
    (tmp_path / "site-packages").mkdir()
    (tmp_path / "site-packages" / "kept.py").write_text(
        "import collections\nclass Box: size = 0\nbox = Box()\nbox.size = number = 0\ntable = {1: 0, 2: 0}\n"
        "order = collections.OrderedDict(table)\n"
        "def state(): return repr((number, Box.size, vars(box), table, order))"
    )
    head = f"import sys; sys.path.append({str(tmp_path / 'site-packages')!r}); import kept\n"
    first = jobs.run(f"{head}result = kept.state()")
    changes = [
        *(f"kept.{place} = k" for place in ("number", "Box.size", "box.size", "table[1]", "order[1]")),
        "kept.table[1] = kept.table.pop(1)",
        "kept.order.move_to_end(1)",
    ]
    for change in changes:
        # The loop lets Python specialize the store, and only a late one counts.
        loop = f"for k in [0] * 200 + [1]: {change}\n"
        assert jobs.run(f"{head}{loop}result = kept.state()") != first, change
        assert jobs.run(f"{head}result = kept.state()") == first, change
