"""The versions of the libraries for which Conclave's adjustments are written. These reach into private names."""

import re
from collections.abc import Callable, Sequence
from types import ModuleType
from typing import NamedTuple

from conclave.base.errors import ModelMistake
from conclave.systems.programs.loading.packages import installed_version
from conclave.systems.programs.machine.scheduler import caller, current


class Versions(NamedTuple):
    distribution: str
    least: str
    below: str

    def __str__(self) -> str:
        return f"{self.distribution}>={self.least},<{self.below}"

    def has(self, version: str) -> bool:
        return _release(self.least) <= _release(version) < _release(self.below)


KNOWN = {
    "importlib_metadata": Versions("importlib_metadata", "8", "10"),
    "kazoo": Versions("kazoo", "2.10", "3"),
    "opentelemetry": Versions("opentelemetry-api", "1", "2"),
    "psycopg": Versions("psycopg", "3.2", "4"),
    "pydantic": Versions("pydantic", "2", "3"),
    "redis": Versions("redis", "8", "9"),
    "requests": Versions("requests", "2", "3"),
    "sqlalchemy": Versions("SQLAlchemy", "2", "3"),
    "werkzeug": Versions("werkzeug", "3", "4"),
}
"""By the name of the package."""


def _release(version: str) -> list[int]:
    return [int(number) for number in re.findall(r"\d+", version)]


def adjust(name: str, module: ModuleType, adjustment: Callable[[ModuleType], None], path: Sequence[str]) -> list[str]:
    """Adjust a module. Return a note if it has another version; refuse it if the adjustment does not fit."""
    known = KNOWN.get(name.partition(".")[0])
    if known is None:  # the standard library
        adjustment(module)
        return []

    version = installed_version(known.distribution, tuple(path))
    title = f"{known.distribution} {version or 'of an unknown version'}"
    try:
        adjustment(module)
    except (AttributeError, LookupError, TypeError) as error:
        problem = f"Conclave's adjustment of {name} does not fit {title} ({error})"
        current().shut_down(ModelMistake(problem, f'install "{known}"', caller()))
    if version is not None and known.has(version):
        return []
    return [f"Conclave's adjustments are written for {known}, and may change what {title} does"]
