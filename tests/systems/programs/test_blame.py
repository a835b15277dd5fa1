"""A program is not blamed for what Conclave does, and a report shows what the program has done."""

import pickle
import subprocess
import sys
import warnings
import zoneinfo
from datetime import datetime
from itertools import product
from random import Random
from types import ModuleType, SimpleNamespace

import pytest

from conclave import check
from conclave.base.errors import ModelMistake, Position
from conclave.command.main import main
from conclave.language.diagnostics.import_draws import is_stdlib
from conclave.loading.find_model import find_model
from conclave.semantics.traces.timeline import TimelineEntry
from conclave.systems.actors.growth import describe_growth
from conclave.systems.actors.sandbox import StepAborted
from conclave.systems.programs.formatting import format_bytes
from conclave.systems.programs.loading import kernel, library, versions
from conclave.systems.programs.machine import scheduler
from conclave.systems.programs.remarks import describe_tiny_tick
from conclave.systems.programs.timeline.folding import fold
from tests.systems.programs.jobs import Jobs
from tests.systems.programs.live_programs import lock, program
from tests.systems.programs.one_process import Cases, functions


def cases_of(directory, bodies):
    return Cases(directory, "import os, sys, threading, time\n" + functions(bodies))


@pytest.mark.middle
def test_a_thread_may_find_a_lock_held_only_after_a_preemption(tmp_path):
    probes = [(kind, "not lock.acquire(False) or bool(lock.release())") for kind in ("Lock", "RLock", "Condition")]
    bodies = [
        f"""
        lock = threading.{kind}()
        def hold():
            with lock: pass
        threading.Thread(target=hold).start()
        return {probe}
        """
        for kind, probe in [*probes, ("Lock", "lock.locked()")]
    ]
    cases = cases_of(tmp_path, bodies)
    for number in range(1, len(bodies) + 1):
        assert cases.outcomes(number) == {"False"}
        assert cases.outcomes(number, preemptions=1) == {"False", "True"}


def test_the_state_of_a_proxy_is_read_without_asking_it(tmp_path):
    names = ("__dict__", "__class__", "__module__", "__doc__", "__name__")
    bodies = [
        f"""
        class Base: pass
        class Proxy({base}):
            {name} = property(lambda self: 1 / 0)
        proxy = Proxy()
        proxy.count = 0
        while proxy.count < 3:
            proxy.count += 1
            time.sleep(1)
        return proxy.count
        """
        for name, base in product(names, ("", "Base", "dict"))
    ]
    cases = cases_of(tmp_path, bodies)
    assert [cases.outcomes(k + 1) for k in range(len(bodies))] == [{"3"}] * len(bodies)


def test_messages_name_the_whole_exception_the_tiny_tick_and_the_exit(tmp_path):
    bodies = ["time.sleep(0.003); time.sleep(2)", "time.sleep(2)", r"raise OSError('\nfirst\n  second')", "sys.exit(2)"]
    cases = cases_of(tmp_path, bodies)
    cases.outcomes(1)
    assert "only 0.001 s, because of a duration of 0.003 s (cases.py:3)" in describe_tiny_tick(cases.world)
    cases.outcomes(2)
    assert describe_tiny_tick(cases.world) == ""
    assert cases.outcomes(3) == {"OSError: first second"}
    cases.outcomes(4)
    assert cases.world.notes == {"a process exits with status 2 at cases.py:9"}


@pytest.fixture(scope="module")
def jobs(tmp_path_factory):
    return Jobs(tmp_path_factory.mktemp("blame"))


def test_time_zones_are_those_of_the_system(jobs):
    keys = [key for key in ("UTC", "Europe/Berlin", "Asia/Kolkata") if zoneinfo._tzpath.find_tzfile(key)]
    if not keys:
        pytest.skip("the system has no time zones")
    top = "import sys, zoneinfo; from datetime import datetime; sys.modules['tzdata'] = None"
    for key in keys:
        source = f"{top}; result = str(datetime(2024, 7, 1, tzinfo=zoneinfo.ZoneInfo({key!r})))"
        assert jobs.run(source) == str(datetime(2024, 7, 1, tzinfo=zoneinfo.ZoneInfo(key)))


@pytest.mark.parametrize(
    "call", ["os.listdir('/proc')", "open(f'/proc/{os.getpid()}/cmdline')", "os.kill(os.getpid(), 2)"]
)
def test_what_is_not_known_of_processes_is_refused(jobs, call):
    with pytest.raises(ModelMistake, match="not virtual"):
        jobs.run(f"import os; {call}")


def test_a_finalizer_of_a_discarded_process_prints_nothing(jobs, monkeypatch):
    reports = []
    monkeypatch.setattr(sys, "unraisablehook", lambda details: scheduler._report_unraisable(details, reports.append))
    held = jobs.run("class Lock:\n def __del__(self): raise OSError\nresult = [Lock()]")
    held.clear()
    assert not reports


@pytest.mark.skipif(kernel.guard() is None, reason="compiled packages need the kernel's guard")
def test_a_withheld_package_is_named_and_a_descriptor_is_refused(tmp_path, monkeypatch):
    (home := tmp_path / "site-packages").mkdir()
    (home / "plugins.py").write_text("try: import pydantic_core\nexcept ImportError: pass")
    monkeypatch.syspath_prepend(home)
    jobs = Jobs(tmp_path)
    jobs.run("import plugins")
    [note] = jobs.behavior.world.notes
    assert "withheld it from plugins" in note and 'harmless = ("pydantic_core",)' in note

    for call in ("numpy.arange(3).tofile('a')", "numpy.fromfile(open('a', 'wb+'))"):
        with pytest.raises(ModelMistake, match="the compiled package numpy"):
            jobs.run(f"import numpy; {call}")


def test_a_library_may_hold_proxies_that_pose_as_collections(tmp_path, monkeypatch):
    (home := tmp_path / "site-packages").mkdir()
    (home / "proxies.py").write_text(
        "class Proxy:\n __slots__ = ('kind', 'uses')\n __class__ = property(lambda self: self.kind)\n"
        " def __init__(self, kind): self.kind, self.uses = kind, 0\nALL = [*map(Proxy, (dict, set, list, type))]"
    )
    monkeypatch.syspath_prepend(home)
    jobs = Jobs(tmp_path)
    source = "from proxies import ALL\nfor one in ALL: one.uses += 1\nresult = [one.uses for one in ALL]"
    assert jobs.run(source) == jobs.run(source) == [1] * 4


@pytest.mark.parametrize(
    ("name", "condition", "suffix"), [("needs_c", "", ".so"), ("has_twin", "if compiled:\n ", ".py")]
)
def test_source_is_preferred_to_its_compiled_module_unless_it_needs_c(jobs, tmp_path, name, condition, suffix):
    (tmp_path / f"{name}.py").write_text(f"{condition}from cython.cimports import libc")
    (tmp_path / f"{name}.so").touch()
    top = f"import importlib.util, sys; sys.path.append({str(tmp_path)!r})"
    assert jobs.run(f"{top}; result = importlib.util.find_spec({name!r}).origin").endswith(suffix)


def test_each_adjusted_library_has_known_versions():
    assert {name.partition(".")[0] for name in library.ADJUSTMENTS if not is_stdlib(name)} == {*versions.KNOWN}


@pytest.mark.parametrize(("version", "is_known"), [("2.9.0", False), ("2.10.0", True), ("3.0.0rc1", False)])
def test_an_adjustment_checks_the_version(tmp_path, version, is_known):
    (record := tmp_path / f"kazoo-{version}.dist-info").mkdir()
    (record / "METADATA").write_text(f"Name: kazoo\nVersion: {version}\n")
    module = ModuleType("kazoo.retry")
    notes = versions.adjust("kazoo.retry", module, lambda module: None, [str(tmp_path)])
    assert (version in "".join(notes)) != is_known

    with scheduler.using(scheduler.Machine(None, None)), pytest.raises(StepAborted, match=f"fit kazoo {version}"):
        versions.adjust("kazoo.retry", module, library.ADJUSTMENTS["kazoo.retry"], [str(tmp_path)])


@pytest.mark.parametrize("protocol", range(2, 6))
def test_a_pickle_is_shown_by_its_value(protocol):
    for value in (("JOIN", 0), {"term": 3, "votes": [1, None]}, 2.5):
        data = pickle.dumps(value, protocol)
        assert format_bytes(data) == format_bytes(len(data).to_bytes(4) + data) == repr(value)
        assert format_bytes(data * 2) == f"{value!r}; {value!r}"
    assert format_bytes(pickle.dumps(SimpleNamespace(term=1), protocol)) == "SimpleNamespace(term=1)"
    assert format_bytes(b"\x80\x04\xff.") == repr(b"\x80\x04\xff.")


@pytest.mark.parametrize("lines", [1, 2, 3])
def test_a_loop_is_folded_whatever_it_sends(lines):
    random = Random(lines)
    entries = [TimelineEntry(k, [k], 0, f"sends {''.join(random.choices('ghijklm', k=5))}") for k in range(60)]
    for k, entry in enumerate(entries):
        entry.position = Position("node.py", k % lines, 1)
    fold(entries, 2, ())
    assert lines < sum(not entry.is_folded for entry in entries) <= 2 * lines + 1


@pytest.mark.quick
def test_packages_of_another_environment_are_not_the_users_code(tmp_path):
    homes = [str(tmp_path / name) for name in ("site-packages", "dist-packages", "source")]
    source = f"import sys; sys.path += {homes}; from {scheduler.__name__} import is_users\n"
    source += f"print([is_users(home + '/lock.py') for home in {homes}])"
    assert subprocess.check_output([sys.executable, "-c", source], text=True) == "[False, False, True]\n"


@pytest.mark.quick
def test_a_program_that_catches_warnings_leaves_those_of_the_checker_alone(jobs):
    filters = warnings.filters
    source = "import warnings; result = warnings.catch_warnings(record=True).__enter__()"
    assert jobs.run(source) == [] and warnings.filters is filters


@pytest.mark.quick
@pytest.mark.skipif(kernel.guard() is None, reason="compiled packages need the kernel's guard")
def test_pid_exists_of_psutil_asks_the_virtual_machine(jobs):
    pytest.importorskip("psutil")
    source = "import os, psutil; result = [psutil.pid_exists(pid) for pid in (os.getpid(), os.getpid() + 1, 0, -1)]"
    assert jobs.run(source) == [True, False, False, False]


@pytest.mark.quick
def test_different_requests_of_one_call_are_not_folded():
    texts = ["exists /a", "create /a", "get_children /a", "get /a", "set /a", "delete /a", *["ping"] * 10]
    entries = [TimelineEntry(k, [k], 0, text) for k, text in enumerate(texts)]
    fold(entries, 2, ())
    assert {entry.text for entry in entries if entry.is_folded} == {"ping"}


@pytest.mark.quick
def test_an_error_names_the_members_of_a_group(tmp_path):
    [text] = cases_of(tmp_path, ["raise ExceptionGroup('tasks', [ValueError('the reason')])"]).outcomes(1)
    assert text.endswith("ValueError: the reason")


@pytest.mark.quick
def test_an_error_names_its_cause(tmp_path):
    [text] = cases_of(tmp_path, ["raise RuntimeError('no lock') from ValueError('the reason')"]).outcomes(1)
    assert text.endswith("RuntimeError: no lock, caused by ValueError: the reason")


def test_a_signal_from_a_thread_without_own_code_is_refused_at_its_handler(tmp_path):
    body = """
        import signal
        signal.signal(signal.SIGTERM, lambda *_: None)
        threading.Timer(1, os.kill, [os.getpid(), signal.SIGTERM]).start()
    """
    with pytest.raises(ModelMistake, match="interrupts its main thread") as refusal:
        cases_of(tmp_path, [body]).outcomes(1)
    assert refusal.value.position == Position(str(tmp_path / "cases.py"), 5, 1)


@pytest.mark.middle
def test_an_exception_of_the_checked_file_has_its_plain_name(tmp_path):
    path = program(tmp_path, "class Lost(Exception): pass\ndef main(self): raise self.Lost('lease')")
    assert check(path, n=1, engine="simulate").verdict("no model error").trace.fault.problem == "Node.Lost: lease"


def test_the_advised_tick_keeps_short_timeouts_apart(tmp_path):
    cases = cases_of(tmp_path, ["for seconds in (0.5, 0.15, 0.299, 0.001): time.sleep(seconds)"])
    cases.outcomes(1)
    assert describe_tiny_tick(cases.world).endswith("0.299 s (cases.py:3); round the waits up with tick_ms=50")


@pytest.mark.middle
def test_a_short_timer_of_asyncio_is_not_blamed_on_a_store(tmp_path):
    body = """
        import asyncio
        async def main():
            await asyncio.sleep(10)
            await asyncio.sleep(0.01)
        asyncio.run(main())
    """
    cases = cases_of(tmp_path, [body])
    cases.outcomes(1)
    assert "0.01 s (cases.py:7)" in describe_tiny_tick(cases.world)


@pytest.mark.middle
def test_the_fault_of_a_long_counterexample_is_named(tmp_path):
    path = program(tmp_path, lock("EX 10", 0.1))
    why = check(path, n=2, pauses=1, engine="simulate", properties="uniqueness").verdict("uniqueness").why
    assert "is paused" in why


@pytest.mark.middle
def test_growth_in_a_library_is_not_blamed_on_a_part_that_stays_the_same(tmp_path):
    body = """
    def main(self):
        import itertools
        any(map(time.sleep, itertools.repeat(1, 5)))
    """
    behavior = find_model(str(program(tmp_path, body)))(n=1)._tables.behavior
    reason = describe_growth(behavior, max(behavior.states.values(), key=lambda local: local.depth))
    assert "an actor gets into ever new states. " in reason and "takes the most" not in reason


@pytest.mark.middle
def test_a_leader_that_comes_after_the_last_tick_is_not_called_unreachable(tmp_path, capsys):
    path = program(tmp_path, "def main(self):\n int(time.time()); time.sleep(1); time.sleep(9); self.leader = 0")
    main(["run", str(path), "n=1", "last_tick=3", "--engine", "explorer"])
    assert "no node leads before the last tick" in capsys.readouterr().out


@pytest.mark.middle
def test_a_discarded_process_starts_no_chain_of_finalizers(tmp_path, monkeypatch):
    """The pool of SQLAlchemy resets a lost connection through a new proxy, which has the same finalizer."""
    body = """
        import weakref
        class Proxy: pass
        def reset(left):
            proxy = Proxy()
            finalizer = weakref.finalize(proxy, reset if left else int, left - 1)
            threading.Event().wait()
            finalizer.detach()
        reset(50)
    """
    aborted = []
    monkeypatch.setattr(sys, "unraisablehook", lambda details: aborted.append(details.exc_type))
    path = program(tmp_path, "def main(self):" + body)
    check(path, n=1, engine="simulate", options={"runs": 2})
    assert len(aborted) < 50
