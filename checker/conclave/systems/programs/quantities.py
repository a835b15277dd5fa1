"""Lists the numbers in the state of a program and its libraries, without times and without those of the kernel."""

import os
from types import FrameType, ModuleType
from typing import Any

from conclave.language.diagnostics.source_positions import is_checker_file
from conclave.systems.actors import rewriting
from conclave.systems.actors.formatting import has_type
from conclave.systems.actors.quantities import Named, Quantities, Quantity
from conclave.systems.programs.growth import is_time
from conclave.systems.programs.identity.fingerprint import OPAQUE, PLAIN, is_guest, is_host_class, live_variables
from conclave.systems.programs.loading import library
from conclave.systems.programs.machine import set_order, threads
from conclave.systems.programs.machine.arithmetic import is_timestamp
from conclave.systems.programs.machine.scheduler import frames_of
from conclave.systems.programs.process import ProgramProcess, as_guest

_STAND_INS = {module.__name__ for module in (library, rewriting, set_order, threads)}
"""The modules of Conclave whose objects hold a program's own data."""
_STATISTICS = {
    "urllib3.connectionpool": ("num_requests", "num_connections"),
    "queue": ("unfinished_tasks",),
    "sched": ("_sequence_generator",),
}
"""Attributes that grow without consequence, by the module of their object's class."""


def quantities_of(process: ProgramProcess) -> list[Quantity]:
    if process.actor is None:
        return []
    shared = process.modules.journal.shared
    harmless = ("__builtins__", *process.config.classes[process.me].harmless)
    endings = tuple(ending for name in harmless for ending in (f".{name}", f"[{name!r}]"))
    statistics = set[str]()

    def is_skipped(name: str, value: Any) -> bool:
        if name.endswith(endings) or name in harmless or name in statistics:
            return True
        for attribute in _STATISTICS.get(str(type(value).__module__), ()):
            statistics.add(f"{name}.{attribute}")
        return type(value) not in PLAIN and (id(value) in shared or _is_foreign(value))

    with as_guest(process.machine):
        process.modules.switch(process, is_looking=True)
        found = Quantities(is_skipped, live_variables).of(_roots(process))
        return [(name, number) for name, number in found if not is_timestamp(number, process.machine)]


def _roots(process: ProgramProcess) -> Named:
    yield "self", process.actor
    yield from process.globals.items()
    for thread in process.machine.threads:
        yield from (("", frame) for frame in frames_of(thread.greenlet.gr_frame))
        yield from ((variable.name, value) for variable, value in (thread.greenlet.gr_context or {}).items())
    for change in process.modules.changes():
        yield from ((f"<library>.{key if type(key) is str else '*'}", value) for key, value in change.entries)
    yield from ((os.path.basename(path), node.content) for path, node in process.files.volume.written_files().items())


def _is_foreign(value: Any) -> bool:
    cls = type(value)
    if cls is FrameType:
        return is_checker_file(value.f_code.co_filename)
    if cls in (dict, list, tuple):
        return False
    if has_type(value, type):
        return is_host_class(value)
    if has_type(value, ModuleType):
        return not is_guest(vars(value))
    home = str(cls.__module__)
    is_kernel = home.startswith(OPAQUE) and home not in _STAND_INS
    return is_kernel or (is_time(value) and cls.__name__ != "timedelta")
