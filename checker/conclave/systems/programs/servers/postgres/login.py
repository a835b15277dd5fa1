"""The start of the server and of a session."""

import re
import struct
from itertools import count

from conclave.systems.programs import departures
from conclave.systems.programs.servers.postgres import settings, wire
from conclave.systems.programs.servers.postgres.choices import FRESH_PIDS, Choices
from conclave.systems.programs.servers.postgres.database import Database
from conclave.systems.programs.servers.postgres.errors import SqlError, Unsupported
from conclave.systems.programs.servers.server import Connection

_PID_CYCLE = 3
_MIDDLE_PID = 500_000
_LOGGED_AHEAD = 32
"""A sequence writes so many numbers to the log in advance, and a crash loses those that it has not used."""


def recover(database: Database, choices: Choices) -> None:
    database.turned_away = frozenset()
    if not any(table.serials for table in database.tables.values()):
        return
    choices.assumptions.add(departures.POSTGRES_SERIALS.format(count=_LOGGED_AHEAD))
    if choices.among("", "a gap in serial numbers"):
        for name, table in database.tables.items():
            serials = tuple((position, last + _LOGGED_AHEAD) for position, last in table.serials)
            database.tables[name] = table._replace(serials=serials)


def log_in(database: Database, connection: Connection, body: bytes, choices: Choices) -> bytes:
    """Open a session, and return the replies that precede ReadyForQuery."""
    if not body.startswith(wire.VERSION_3):
        raise Unsupported("another protocol than version 3.0")
    _require_started(database, connection[0], choices)

    words = body[4:].decode(errors="replace").split("\0")
    options = {name: value for name, value in zip(words[::2], words[1::2], strict=False) if name}
    user = options.pop("user", "")
    name = options.pop("database", user)
    if database.name not in ("", name):
        raise Unsupported(f"two databases, {database.name} and {name}")
    database.name = name

    session = database.sessions[connection]
    switches = _switches(options.pop("options", ""))
    for option, value in (switches | options).items():
        settings.change(session, option, value)
    database.end_transaction(connection, commits=True)
    session.first_settings = session.settings[0]
    session.pid = _new_pid(database, connection[0], choices)
    session.is_open = True

    reports = (wire.message(b"S", f"{key}\0{settings.shown(session, key)}\0".encode()) for key in settings.REPORTED)
    return wire.message(b"R", bytes(4)) + b"".join(reports) + wire.message(b"K", struct.pack("!ii", session.pid, 0))


def _require_started(database: Database, process: int, choices: Choices) -> None:
    """Choices are not fair, so without a limit the server could be starting forever."""
    if database.turned_away is not None and process not in database.turned_away:
        choices.assumptions.add(departures.POSTGRES_STARTING)
        if choices.among("", "to be still starting"):
            database.turned_away |= {process}
            raise SqlError("57P03", "the database system is starting up")
    database.turned_away = None


def _switches(text: str) -> dict[str, str]:
    pattern = r"(?:-c\s*|--)([\w.-]+)=((?:\\.|\S)*)"
    if re.sub(pattern, "", text).strip():
        raise Unsupported(f"the options {text}")
    return {name.replace("-", "_"): re.sub(r"\\(.)", r"\1", value) for name, value in re.findall(pattern, text)}


def _new_pid(database: Database, process: int, choices: Choices) -> int:
    """Each process has a block of pids. It goes round a few of them, so that the states are finite."""
    taken = {session.pid for session in database.sessions.values()}
    offset = 1000 * (process + 1)
    if FRESH_PIDS not in choices.features:
        return next(pid for pid in count(offset) if pid not in taken)

    choices.assumptions.add(departures.POSTGRES_PIDS.format(count=_PID_CYCLE))
    if database.last_pids:
        falls = max(database.last_pids.values()) < _MIDDLE_PID
    else:
        falls = bool(choices.among("pids that rise with the nodes", "pids that fall with the nodes"))
    first = _MIDDLE_PID - offset if falls else _MIDDLE_PID + offset
    size = _PID_CYCLE + sum(first <= pid < first + 1000 for pid in taken)
    following = count(database.last_pids.get(process, first - 1) - first + 1)
    database.last_pids[process] = next(pid for k in following if (pid := first + k % size) not in taken)
    return database.last_pids[process]


def shows_pids(statement: str) -> bool:
    """Return whether a statement may use pids for more than to tell its own locks from those of others."""
    rest = re.sub(r"pid\s*(=|<>|!=)\s*pg_backend_pid\(\)|\(\*\)", "", statement.lower())
    return "pg_backend_pid" in rest or ("pg_locks" in rest and ("pid" in rest or "*" in rest))
