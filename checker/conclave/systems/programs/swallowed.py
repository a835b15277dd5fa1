"""The errors that programs have caught, which may explain why no node ever leads."""

import os
from collections.abc import Iterator
from types import FrameType
from typing import Any

from conclave.base.masking import masked

_MAX_LENGTH = 140
_MAX_SHOWN = 2
_CONTROL_FLOW = {
    "BlockingIOError",
    "Empty",
    "ImportError",
    "ModuleNotFoundError",
    "StopAsyncIteration",
    "StopIteration",
}
_MISSING_TABLE = ("42P01", "UndefinedTable")


class SwallowedErrors:
    def __init__(self) -> None:
        self._texts: dict[tuple[bool, bool, str, int, str], str] = {}
        """The least key is the likeliest cause: one in the user's code, and none that a fault of the network causes."""

    def note(self, error: BaseException, handler: FrameType, is_own: bool) -> None:
        cls = type(error)
        file = handler.f_code.co_filename
        if not is_own and ("-packages" not in file or not _is_answer(cls)):
            return
        is_of_network = any(word in cls.__name__ for word in ("Connection", "Interface", "Timeout"))
        key = not is_own, is_of_network, file, handler.f_lineno, cls.__name__
        if key not in self._texts and isinstance(error, Exception) and cls.__name__ not in _CONTROL_FLOW:
            self._texts[key] = " ".join(masked(" ".join(dict.fromkeys(_details(error)))).split())[:_MAX_LENGTH]

    def describe(self) -> str:
        """Return a clause about the likeliest causes, or nothing."""
        places: dict[str, str] = {}
        keys = sorted(self._texts)
        for key in keys:
            _, _, file, line, name = key
            if key[:2] == keys[0][:2]:
                error = f"{name} ({self._texts[key]})" if self._texts[key] else name
                places.setdefault(error, f"{os.path.basename(file)}:{line}")
        return ", and ".join([f"{place} catches {error}" for error, place in places.items()][:_MAX_SHOWN])


def remedy_for(description: str) -> str:
    if any(word in description for word in _MISSING_TABLE) or 'relation "' in description:
        return 'create the table in a subclass of PostgresServer, with schema = "CREATE TABLE ..."'
    return "remove the cause of that error, or let the handler raise it to see the run"


def _is_answer(cls: type) -> bool:
    """Return whether an error is a server's answer. Libraries catch many others in their normal work."""
    return any(base.__name__ in ("ApiException", "DatabaseError", "ResponseError") for base in cls.__mro__)


def _details(error: Exception) -> Iterator[str]:
    """Yield the plain data of an error. ``str`` would run code of the program, which might change its state."""
    attributes = {**vars(type(error)), **vars(error)}
    parts: list[Any] = [attributes.get(name) for name in ("sqlstate", "status", "code", "reason", "msg")]
    for argument in error.args:
        # pg8000 passes the fields of the server's reply, among them the code and the message.
        parts += [argument.get("C"), argument.get("M")] if type(argument) is dict else [argument]
    return (str(part) for part in parts if type(part) in (str, int))
