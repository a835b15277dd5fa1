"""What the loader of modules does about the drivers."""

from pathlib import Path
from types import ModuleType
from typing import Any, NoReturn

from conclave.systems.programs.machine.scheduler import Machine, refuse
from conclave.systems.programs.servers.postgres.choices import FRESH_PIDS

COMPILED_LAYERS = ("psycopg_c", "psycopg_binary")
"""Without these, psycopg imports the module that ``redirect`` replaces."""
REFUSED = {"psycopg2": ("connect",), "asyncpg": ("connect", "create_pool")}
REMEDY = "use psycopg 3 or pg8000 with PostgresServer: psycopg.connect(...), or postgresql+psycopg:// in SQLAlchemy"


def redirect(spec: Any) -> None:
    if spec.name == "psycopg.pq.pq_ctypes":
        spec.origin = spec.loader.path = str(Path(__file__).with_name("libpq.py"))


def adjust_waiting(waiting: Any) -> None:
    """A version without ``_WaitTimeout`` needs its polling to notice a timeout, and keeps it."""
    if hasattr(waiting.e, "_WaitTimeout"):
        _execute_within(waiting, "waiting.py")


def adjust_concurrency(concurrency: Any) -> None:
    """SQLAlchemy 2.0 has no such shim, and runs only without asyncio."""
    if shim := getattr(concurrency, "_concurrency_shim", None):
        _execute_within(concurrency, "greenlets.py")
        concurrency.greenlet = shim.greenlet = shim._AsyncIoGreenlet = concurrency._Greenlet
        shim.getcurrent = concurrency._current_greenlet
        shim._has_greenlet = True


def _execute_within(module: Any, file: str) -> None:
    loader = type(module.__loader__)(module.__name__, str(Path(__file__).with_name(file)))
    loader.exec_module(module)


def forbid_connecting(name: str, module: ModuleType) -> None:
    def connect(*arguments: Any, **keywords: Any) -> NoReturn:
        refuse(f"the program connects with {name}, which is compiled: its input and output would be real", REMEDY)

    vars(module).update(dict.fromkeys(REFUSED.get(name, ()), connect))


# These are called from the program's side, which also runs without a machine in tests.


def unsupported(what: str) -> NoReturn:
    refuse(f"psycopg runs without {what}", "see what is supported: conclave help postgres")


def note_pid_read() -> None:
    if Machine.current is not None:
        Machine.current.world.use(FRESH_PIDS)
