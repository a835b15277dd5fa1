"""The settings of a session: which values each one takes, and how ``SHOW`` writes them."""

import math
import re

from conclave.systems.programs.servers.postgres.database import Session
from conclave.systems.programs.servers.postgres.errors import SqlError, Unsupported

VERSION = "15.0"
TIMEOUTS = {
    "statement_timeout": "57014",
    "lock_timeout": "55P03",
    "idle_in_transaction_session_timeout": "25P03",
    "idle_session_timeout": "57P05",
}
"""The settings that end a wait or a session, with the SQLSTATE of the error."""
REPORTED = (
    "client_encoding",
    "DateStyle",
    "integer_datetimes",
    "IntervalStyle",
    "server_encoding",
    "server_version",
    "standard_conforming_strings",
    "TimeZone",
)
_READ_ONLY = {
    "integer_datetimes": "on",
    "in_hot_standby": "off",
    "max_identifier_length": "63",
    "server_encoding": "UTF8",
    "server_version": VERSION,
    "server_version_num": "150000",
}
_EQUIVALENT = {
    "client_encoding": ("UTF8",),
    "client_min_messages": (
        "notice",
        "warning",
        "error",
        "info",
        "log",
        *(f"debug{level}" for level in ("", 1, 3, 4, 5)),
    ),
    "datestyle": ("ISO, MDY",),
    "default_transaction_isolation": ("read committed",),
    "default_transaction_read_only": ("off",),
    "extra_float_digits": ("1", "2", "3"),
    "intervalstyle": ("postgres",),
    "jit": ("on", "off"),
    "search_path": ('"$user", public', "public"),
    "standard_conforming_strings": ("on",),
    "synchronous_commit": ("on", "local", "remote_write", "remote_apply"),
    "timezone": ("UTC", "Etc/UTC", "GMT"),
    "transaction_isolation": ("read committed",),
    "transaction_read_only": ("off",),
}
"""The default, and the other values with which the model behaves alike."""
_SPELLINGS = {"utf-8": "utf8", "'utf-8'": "utf8", "iso": "iso, mdy", "true": "on", "false": "off", "debug2": "debug"}
_TCP = {
    "tcp_keepalives_idle": "s",
    "tcp_keepalives_interval": "s",
    "tcp_keepalives_count": "",
    "tcp_user_timeout": "ms",
}
"""With their units. They only end orphaned sessions: the parameter ``tcp_timeout`` says when a connection may end."""
_PROBE_INTERVAL = 75
_PROBES = 9
"""The seconds between the keepalives of Linux, and how many may stay unanswered."""
_MILLISECONDS = {"d": 86_400_000, "h": 3_600_000, "min": 60_000, "s": 1000, "ms": 1, "us": 0.001}


def change(session: Session, name: str, text: str | None, is_local: bool = False) -> None:
    """Give a setting a value. None stands for the one with which the session began."""
    name = name.lower()
    if name in _READ_ONLY:
        raise SqlError("55P02", f'parameter "{name}" cannot be changed')
    if text is None and name in ("role", "session_authorization"):  # pools reset these, and nothing can change them
        return
    default = _default(name)
    value = dict(session.first_settings).get(name, default) if text is None else _canonical(name, text)
    session.change_setting(name, None if value == default else value, is_local)


def shown(session: Session, name: str) -> str:
    name = name.lower()
    value = dict(session.settings[0]).get(name, _default(name))
    if value is None:
        raise Unsupported(f"reading the default of {name}")
    return value


def timeout(session: Session, name: str) -> int:
    """Return the milliseconds of one of ``TIMEOUTS``; 0 turns it off."""
    return _number(name, shown(session, name), "ms")


def keepalive(session: Session, is_answered: bool) -> int:
    """Return the most milliseconds until keepalives end an orphan; 0 for the two hours of Linux, which count as never.

    is_answered: whether the client's machine is up, and so answers the next keepalive with a reset.
    """
    values = dict(session.settings[0])
    idle = int(values.get("tcp_keepalives_idle", 0))
    interval = int(values.get("tcp_keepalives_interval", _PROBE_INTERVAL))
    if not idle:
        return 0
    if is_answered:
        return 1000 * max(idle, interval)

    probes = int(values.get("tcp_keepalives_count", _PROBES))
    if user_timeout := int(values.get("tcp_user_timeout", 0)):  # it replaces the count
        probes = max(math.ceil((user_timeout / 1000 - idle) / interval), 1)
    return 1000 * (idle + probes * interval)


def label(name: str) -> str:
    return next((other for other in REPORTED if other.lower() == name.lower()), name.lower())


def _default(name: str) -> str | None:
    if name in TIMEOUTS:
        return "0"
    if name in _EQUIVALENT:
        return _EQUIVALENT[name][0]
    if name in _READ_ONLY or name == "application_name":
        return _READ_ONLY.get(name, "")
    if name in _TCP or re.fullmatch(r"[a-z_]\w*\.[a-z_]\w*", name):
        return None
    raise Unsupported(f"the setting {name}")


def _canonical(name: str, text: str) -> str | None:
    if name in TIMEOUTS:
        milliseconds = _number(name, text, "ms")
        unit = next(unit for unit, size in _MILLISECONDS.items() if milliseconds % size == 0)
        return f"{milliseconds // _MILLISECONDS[unit]}{unit}" if milliseconds else "0"
    if name in _TCP:
        number = _number(name, text, _TCP[name])
        return str(number) if number else None
    if name not in _EQUIVALENT:
        return text

    for value in _EQUIVALENT[name]:
        if value.lower() == _SPELLINGS.get(text.lower(), text.lower()):
            return value
    raise Unsupported(f"{name} = {text}")


def _number(name: str, text: str, unit: str) -> int:
    if re.match(r"\s*[+-]?0[\dxX]", text):
        raise Unsupported(f"the octal or hexadecimal value {text} of {name}")
    match = re.fullmatch(r"\s*([+-]?(?:\d+\.?\d*|\.\d+)(?:[eE][+-]?\d+)?)\s*(|d|h|min|s|ms|us)\s*", text)
    if match is None or (match[2] and not unit):
        raise SqlError("22023", f'invalid value for parameter "{name}": "{text}"')

    number = float(match[1])
    if match[2]:
        # A fraction is rounded to the next smaller unit.
        size = _MILLISECONDS[match[2]]
        smaller = next((other for other in _MILLISECONDS.values() if other < size), size)
        number = round(number * size / smaller) * smaller / _MILLISECONDS[unit]
    if not 0 <= round(number) < 2**31:
        raise SqlError("22023", f'{text} is outside the valid range for parameter "{name}"')
    return round(number)
