"""Extracts the message, the time and the origin from a log line.

journald, syslog, Docker, Kubernetes and others add a prefix to each line or wrap it in a JSON object. The message is
that of the innermost JSON object that has one, or else the whole text. Formats thus never deal with wrappers.
"""

import json
import re
from collections.abc import Mapping
from dataclasses import replace
from datetime import UTC, datetime, timedelta, timezone
from functools import lru_cache
from typing import Any

from conclave.systems.logs.log_line import Line

_MONTH_NAMES = ("Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec")
MONTHS = {name: number for number, name in enumerate(_MONTH_NAMES, start=1)}
_CLOCK = r"(?P<clock>\d\d:\d\d:\d\d(?:[.,]\d+)?)(?: ?(?P<zone>Z|[+-]\d\d:?\d\d)\b)?"
TIME = re.compile(
    r"(?=[\dA-Z])"  # rules out most places in a line at once
    r"(?:\b(?P<year>\d{4})[-/](?P<month>\d\d)[-/](?P<day>\d\d)[T ]"
    r"|\b(?P<name>" + "|".join(MONTHS) + r") +(?P<name_day>\d{1,2}) (?:(?P<name_year>\d{4}) )?"
    r"|\b(?P<first_day>\d{1,2}) (?P<second_name>" + "|".join(MONTHS) + r") (?:(?P<third_year>\d{4}) )?"
    r"|\b[IWEF](?P<klog_month>\d\d)(?P<klog_day>\d\d) "
    r"|(?<![\d:.]))" + _CLOCK
)
"""Matches 2026-12-24T11:28:08.34Z, 2026/12/24 11:28:08, Dec 24 11:28:08, 24 Dec 2026 11:28:08.340, I1224 11:28:08.340,
and 11:28:08.340.
"""

DEFAULT_YEAR = 1972
"""A leap year, so that February 29 is valid."""

MAX_TIME_COLUMN = 300
"""Timestamps are looked for only in this many characters at the beginning of a line."""

MAX_EPOCH_SECONDS = 1e11
"""A larger number is no plausible time in seconds: it would be after the year 5000."""

MESSAGE_KEYS = ("msg", "message", "MESSAGE", "log", "line", "@message")

PROGRAM_KEYS = {"node", "msg", "@level", "levelname"}
"""Keys that mark an object as the program's own output rather than a wrapper."""

TIME_KEYS = ("ts", "t", "time", "timestamp", "@timestamp", "asctime")
ORIGIN_KEYS = ("_HOSTNAME", "host", "pod", "container_name")
_decode = json.JSONDecoder().raw_decode

PROCESS = re.compile(r"\b\d+:[A-Z]\s*$|^\s*\[\d+\]\s*$")
"""The process ID with which Redis begins its lines. It changes at a restart."""

PROCESS_ID = re.compile(r"\[(\d+)\]: |(?<![\w:.])(\d+):[XMSC] \d\d ")
"""Matches etcd[825]: as in syslog, and 8:X 09 as in Redis."""

HOST_AND_PROGRAM = re.compile(r" [\w.-]+ [\w./-]+\[\d+\]: ")
"""What follows the time in syslog, whichever form the time has."""


def unwrap(file: str, number: int, text: str) -> Line:
    embedded = _find_object(text)
    if embedded is None:
        seconds, clock, origin = _text_time(text)
        is_malformed = '{"' in text and _is_truncated(text)
        return Line(file, number, text, text, seconds, clock, origin, is_malformed=is_malformed, process=_process(text))

    prefix, fields = embedded
    outer_time, outer_clock, origin = _text_time(prefix)
    if not origin and not outer_clock:
        origin = _origin(prefix)
    origin = origin or next((str(fields[key]) for key in ORIGIN_KEYS if fields.get(key)), "")

    seconds, clock = _object_time(fields)
    message = next((fields[key] for key in MESSAGE_KEYS if isinstance(fields.get(key), str)), None)
    if message is not None and not fields.keys() & PROGRAM_KEYS:
        inner = unwrap(file, number, message.rstrip("\r\n"))  # a line inside of an object
        if inner.clock or not clock:
            seconds = inner.time
            clock = inner.clock
        process = inner.process or _process(prefix) or str(fields.get("_PID", ""))
        return replace(inner, text=text, time=seconds, clock=clock, origin=inner.origin or origin, process=process)

    if not clock:
        seconds = outer_time
        clock = outer_clock
    return Line(file, number, text, message or text, seconds, clock, origin, fields, process=_process(prefix))


def _process(text: str) -> str:
    """Return the process ID in a line's prefix. That of the program itself follows those of its wrappers."""
    ids = PROCESS_ID.findall(text, 0, MAX_TIME_COLUMN)
    return "".join(ids[-1]) if ids else ""


def _find_object(text: str) -> tuple[str, dict[str, Any]] | None:
    """Return the prefix and the first JSON object of a line that holds a message or a step."""
    start = text.find("{")
    while start >= 0:
        try:
            value, _ = _decode(text, start)
        except ValueError:
            value = None
        if isinstance(value, dict) and ("node" in value or any(isinstance(value.get(k), str) for k in MESSAGE_KEYS)):
            return text[:start], value
        start = text.find("{", start + 1)
    return None


def _is_truncated(text: str) -> bool:
    try:
        _decode(text, text.index('{"'))
    except ValueError:
        return True
    return False


def _object_time(fields: Mapping[str, Any]) -> tuple[float, str]:
    """Parse an object's timestamp: text, seconds since 1970, or MongoDB's ``$date``."""
    stamp = next((fields[key] for key in TIME_KEYS if key in fields), None)
    if isinstance(stamp, Mapping):
        stamp = stamp.get("$date")
    if isinstance(stamp, str):
        seconds, clock, _ = _text_time(stamp)
        return seconds, clock

    if stamp is None and str(fields.get("__REALTIME_TIMESTAMP", "")).isdigit():  # journald: microseconds
        stamp = int(fields["__REALTIME_TIMESTAMP"]) / 1e6
    if isinstance(stamp, int | float) and not isinstance(stamp, bool) and 0 <= stamp < MAX_EPOCH_SECONDS:
        clock = datetime.fromtimestamp(stamp, UTC).strftime("%H:%M:%S.%f")
        return float(stamp), clock[: len("HH:MM:SS.mmm")]
    return 0, ""


def _text_time(text: str) -> tuple[float, str, str]:
    """Return a line's time in seconds, its clock time as written, and its origin.

    Wrappers add timestamps of their own. The program's is the last one, and often the most precise.
    """
    matches = list(TIME.finditer(text, 0, MAX_TIME_COLUMN))
    if not matches:
        return 0, "", ""
    first = matches[0]
    best = first if len(matches) == 1 else max(matches, key=_preference)

    origin = _origin(text[: first.start()])
    if not origin and (first["name"] or HOST_AND_PROGRAM.match(text, first.end())):
        rest = text[first.end() :].strip()  # in syslog, the host follows the time
        origin = " ".join(re.split(r"[\[:]", rest, maxsplit=1)[0].split()[:2])
    return _seconds(best), best["clock"].replace(",", "."), origin


def _preference(match: re.Match[str]) -> tuple[bool, bool, int]:
    has_fraction = len(match["clock"]) > len("HH:MM:SS")
    return match["year"] is not None, has_fraction, match.start()


def _origin(text: str) -> str:
    """Strip brackets, bars and the process ID from a line's prefix."""
    return PROCESS.sub("", text).strip(" \t|[](){}-\"'")


def _seconds(match: re.Match[str]) -> float:
    month = match["name"] or match["second_name"]
    year = int(match["year"] or match["name_year"] or match["third_year"] or DEFAULT_YEAR)
    number = MONTHS[month] if month else int(match["month"] or match["klog_month"] or 1)
    day = int(match["day"] or match["name_day"] or match["first_day"] or match["klog_day"] or 1)
    hours, minutes, rest = match["clock"].replace(",", ".").split(":")
    return _midnight(year, number, day, match["zone"] or "") + 3600 * int(hours) + 60 * int(minutes) + float(rest)


@lru_cache
def _midnight(year: int, month: int, day: int, zone: str) -> float:
    """Return the timestamp at which a day begins; 0 for an invalid date."""
    tzinfo: timezone = UTC
    if zone not in ("", "Z"):
        offset = timedelta(hours=int(zone[1:3]), minutes=int(zone[-2:]))
        tzinfo = timezone(-offset if zone[0] == "-" else offset)
    try:
        return datetime(year, month, day, tzinfo=tzinfo).timestamp()
    except ValueError:
        return 0
