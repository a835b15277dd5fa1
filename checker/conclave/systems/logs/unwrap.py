"""The message, the time and the origin inside of a line, whatever wraps it.

journald, syslog, Docker, Kubernetes and others write something before each line, or put it into a JSON object. What a
program said is found by its own form: the innermost JSON object that has a message, or else the text as it stands, in
which formats search. So a format speaks of messages alone.
"""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from datetime import UTC, datetime, timedelta, timezone
from functools import lru_cache
from typing import Any

from conclave.systems.logs.event import Line

MONTHS = {
    name: k
    for k, name in enumerate(
        ("Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"), start=1
    )
}
_CLOCK = r"(?P<clock>\d\d:\d\d:\d\d(?:[.,]\d+)?)(?: ?(?P<zone>Z|[+-]\d\d:?\d\d)\b)?"
TIME = re.compile(
    r"(?:\b(?P<year>\d{4})[-/](?P<month>\d\d)[-/](?P<day>\d\d)[T ]"
    r"|\b(?P<name>" + "|".join(MONTHS) + r") +(?P<name_day>\d{1,2}) (?:(?P<name_year>\d{4}) )?"
    r"|\b(?P<first_day>\d{1,2}) (?P<second_name>" + "|".join(MONTHS) + r") (?:(?P<third_year>\d{4}) )?"
    r"|\b[IWEF](?P<klog_month>\d\d)(?P<klog_day>\d\d) "
    r"|(?<![\d:.]))" + _CLOCK
)
"""A time as programs write it: 2026-12-24T11:28:08.34Z, 2026/12/24 11:28:08, Dec 24 11:28:08, 24 Dec 2026 11:28:08.340,
I1224 11:28:08.340, or 11:28:08.340."""

NO_YEAR = 1972
"""Where logs do not tell the year, it is one that has February 29."""

MESSAGES = ("msg", "message", "MESSAGE", "log", "line", "@message")
"""Under which key an object may hold what a program said, or the line that it wrote."""

OF_PROGRAMS = {"node", "msg", "@level"}
"""Keys of objects that a program wrote itself: what they hold beside the message belongs to it."""

TIMES = ("ts", "t", "time", "timestamp", "@timestamp")
ORIGINS = ("_HOSTNAME", "host", "pod", "container_name")
_decode = json.JSONDecoder().raw_decode

PROCESS = re.compile(r"\b\d+:[A-Z]\s*$|^\s*\[\d+\]\s*$")
"""As Redis begins its lines; a server that was restarted has another number."""


def unwrap(file: str, number: int, text: str) -> Line:
    """A line of a file with its message."""
    found = _object(text)
    if found is None:
        seconds, clock, origin = _time(text)
        return Line(file, number, text, text, seconds, clock, origin, broken='{"' in text and _is_cut(text))
    before, fields = found
    outer_time, outer_clock, origin = _time(before)
    if not origin and not outer_clock:
        origin = _origin(before)
    if not origin:
        origin = next((str(fields[key]) for key in ORIGINS if fields.get(key)), "")
    seconds, clock = _told_time(fields)
    message = next((fields[key] for key in MESSAGES if isinstance(fields.get(key), str)), None)
    if message is not None and not fields.keys() & OF_PROGRAMS:
        inner = unwrap(file, number, message.rstrip("\r\n"))  # a line inside of an object
        if inner.clock or not clock:
            seconds, clock = inner.time, inner.clock
        return Line(
            file, number, text, inner.message, seconds, clock, inner.origin or origin, inner.fields, inner.broken
        )
    if not clock:
        seconds, clock = outer_time, outer_clock
    return Line(file, number, text, message or text, seconds, clock, origin, fields)


def _object(text: str) -> tuple[str, dict[str, Any]] | None:
    """The first JSON object in a line that holds a message or a step, and what stands before it."""
    place = text.find("{")
    while place >= 0:
        try:
            found, _ = _decode(text, place)
        except ValueError:
            found = None
        if isinstance(found, dict) and ("node" in found or any(isinstance(found.get(key), str) for key in MESSAGES)):
            return text[:place], found
        place = text.find("{", place + 1)
    return None


def _is_cut(text: str) -> bool:
    """Whether a line holds an object with a message that cannot be read: half of it may be missing."""
    try:
        _decode(text, text.index('{"'))
    except ValueError:
        return True
    return False


def _told_time(fields: Mapping[str, Any]) -> tuple[float, str]:
    """The time that an object tells: as text, as seconds since 1970, or as MongoDB writes it."""
    told = next((fields[key] for key in TIMES if key in fields), None)
    if isinstance(told, Mapping):
        told = told.get("$date")
    if isinstance(told, str):
        seconds, clock, _ = _time(told)
        return seconds, clock
    if told is None and str(fields.get("__REALTIME_TIMESTAMP", "")).isdigit():  # journald: microseconds
        told = int(fields["__REALTIME_TIMESTAMP"]) / 1e6
    if isinstance(told, int | float) and not isinstance(told, bool) and 0 <= told < 1e11:
        return float(told), datetime.fromtimestamp(told, UTC).strftime("%H:%M:%S.%f")[:-3]
    return 0, ""


def _time(text: str) -> tuple[float, str, str]:
    """The time of a line in seconds, as it is written there, and what stands before the first time.

    What wraps a line has its own time. That of the program is the last one, and often the finest.
    """
    found = list(TIME.finditer(text, 0, 300))
    if not found:
        return 0, "", ""
    best = max(found, key=lambda one: (one["year"] is not None, len(one["clock"]) > 8, one.start()))
    first = found[0]
    rest = text[first.end() :] if first["name"] else ""  # syslog: the host stands behind the time
    origin = _origin(text[: first.start()]) or " ".join(re.split(r"[\[:]", rest.strip(), maxsplit=1)[0].split()[:2])
    return _seconds(best), best["clock"].replace(",", "."), origin


def _origin(text: str) -> str:
    """Who wrote a line, by what stands before it; braces, bars and the number of a process are no part of that."""
    return PROCESS.sub("", text).strip(" \t|[](){}-\"'")


def _seconds(found: re.Match[str]) -> float:
    month = found["name"] or found["second_name"]
    year = int(found["year"] or found["name_year"] or found["third_year"] or NO_YEAR)
    number = MONTHS[month] if month else int(found["month"] or found["klog_month"] or 1)
    day = int(found["day"] or found["name_day"] or found["first_day"] or found["klog_day"] or 1)
    hours, minutes, rest = found["clock"].replace(",", ".").split(":")
    return _day(year, number, day, found["zone"] or "") + 3600 * int(hours) + 60 * int(minutes) + float(rest)


@lru_cache
def _day(year: int, month: int, day: int, zone: str) -> float:
    """When a day begins, in seconds; 0 for a day that does not exist."""
    of: timezone = UTC
    if zone not in ("", "Z"):
        by = timedelta(hours=int(zone[1:3]), minutes=int(zone[-2:]))
        of = timezone(-by if zone[0] == "-" else by)
    try:
        return datetime(year, month, day, tzinfo=of).timestamp()
    except ValueError:
        return 0
