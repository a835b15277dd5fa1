"""What the loader of modules does about the drivers."""

from pathlib import Path
from types import ModuleType
from typing import Any, NoReturn

from conclave.programs.machine.scheduler import Machine, refuse
from conclave.programs.servers.postgres.choices import FRESH_PIDS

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
        loader = type(waiting.__loader__)(waiting.__name__, str(Path(__file__).with_name("waiting.py")))
        loader.exec_module(waiting)


def forbid_connecting(name: str, module: ModuleType) -> None:
    def connect(*arguments: Any, **keywords: Any) -> NoReturn:
        refuse(f"the program connects with {name}, which is compiled: its input and output would be real", REMEDY)

    vars(module).update(dict.fromkeys(REFUSED.get(name, ()), connect))


# These are called from the program's side, which also runs without a machine in tests.


def unsupported(what: str) -> NoReturn:
    refuse(f"psycopg runs without {what}", "see what is supported: conclave help postgres")


def assume(assumption: str) -> None:
    if Machine.current is not None:
        Machine.current.world.assumptions.add(assumption)


def note_pid_read() -> None:
    if Machine.current is not None:
        Machine.current.world.use(FRESH_PIDS)
