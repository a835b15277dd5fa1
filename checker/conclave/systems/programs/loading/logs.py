"""The adjustment of ``logging``. A record has the time of day, so one is made only if the user's own code gets it."""

import sys
from collections.abc import Iterator
from typing import Any

from conclave.systems.actors.checked_code import is_users
from conclave.systems.programs import departures
from conclave.systems.programs.machine.scheduler import current, quiet, shown

_RECORD = """args asctime created exc_info exc_text filename funcName levelname levelno lineno message module msecs msg
name pathname process processName relativeCreated stack_info thread threadName"""
_RESERVED = frozenset(_RECORD.split())
"""The attributes of a record, which ``extra`` may not have."""


def adjust_logging(logging: Any) -> None:
    def log(self: Any, level: int, message: object, arguments: Any, *rest: Any, **keywords: Any) -> None:
        current().world.assumptions.add(departures.LOGGING)
        if _is_enabled(self, level) and (_is_rejected(keywords) or any(map(_is_own, _hooks(self, level)))):
            keywords["stacklevel"] = keywords.get("stacklevel", 1) + 1  # the record names the caller of this function
            exact(self, level, message, arguments, *rest, **keywords)
        else:
            _print(logging.getLevelName(level), message, arguments)

    def is_enabled_for(self: Any, level: int) -> bool:
        """The methods that log pass on records that are only printed, too. Other callers get the real answer."""
        caller: Any = sys._getframe(1)
        if caller.f_code.co_qualname == "LoggerAdapter.isEnabledFor":
            caller = caller.f_back
        if caller.f_globals is vars(logging):
            return bool(level >= min(logging.INFO, self.getEffectiveLevel()))
        return _is_enabled(self, level)

    exact = logging.Logger._log
    logging.Logger._log = log
    logging.Logger.isEnabledFor = is_enabled_for


def _is_enabled(logger: Any, level: int) -> bool:
    return bool(not logger.disabled and level > logger.manager.disable and level >= logger.getEffectiveLevel())


def _is_rejected(keywords: dict[str, Any]) -> bool:
    is_known = keywords.keys() <= {"exc_info", "extra", "stack_info", "stacklevel"}
    return not is_known or not _RESERVED.isdisjoint(keywords.get("extra") or ())


def _hooks(logger: Any, level: int) -> Iterator[Any]:
    """Yield the functions that decide what becomes of a record."""
    filters = [*logger.filters]
    while logger is not None:
        for handler in logger.handlers:
            if level >= handler.level:
                filters += handler.filters
                yield from (handler.handle, handler.emit)
        logger = logger.parent if logger.propagate else None
    yield from (getattr(one, "filter", one) for one in filters)


def _is_own(function: Any) -> bool:
    code = getattr(function, "__code__", None)
    return code is None or is_users(code.co_filename)


def _print(level: str, message: object, arguments: Any) -> None:
    is_mapping = len(arguments) == 1 and type(arguments[0]) is dict
    was_quiet = quiet()
    try:
        if arguments:
            line: object = str(message) % (arguments[0] if is_mapping else arguments)
        else:
            line = message
    except TypeError, ValueError, KeyError:  # as in logging itself, a wrong format stops nothing
        line = f"{message} {arguments}"
    print(level, line)
    shown(was_quiet)
