"""Finds the secrets in a value of the environment: the value itself, and what a library may take out of it.

The patterns list what may be shown. Every other part counts as a secret, since a token can look like anything.
"""

import os
import re
from collections.abc import Iterator
from typing import NamedTuple
from urllib.parse import unquote

MASK = "***"
TRIVIAL_VALUE = r"(?is:.{,3}|\d{,5}|true|false|none|null)"
"""What may be shown under any name."""
_PATH = r"[.~]{,2}/[^?#]*"
_ORDINARY_VALUE = rf"(?s).{{,7}}|[A-Za-z]{{,15}}|[-\d.:,]{{,15}}|[\d.]+:\d+|{_PATH}"
"""What may be shown unless its name tells a secret: a short text, a word, a number, an address or a path."""
_SECRET_NAME = r"(?i)(?!PWD$|OLDPWD$|.*(FILE|PATH|DIR|SOCK)$).*(PASS|PWD|SECRET|TOKEN|KEY|AUTH|CREDENTIAL|COOKIE)"
_SETTING = r"""([\w.-]+)(?:=|["']\s*:\s*)(?:"([^"]*)"|'([^']*)'|([^\s;,&"'{\[]+))"""
"""A name and its value in a connection string, in options or in JSON."""
_START_OF_SETTINGS = r"[-{\[]|\w[\w. -]{,20}="
_TEST_NAME = "PYTEST_CURRENT_TEST"
"""It quotes the arguments of a test, which the test's output must be able to show."""

_PLAIN_PART = rf"{TRIVIAL_VALUE}|[A-Za-z][-_.a-z]{{,6}}|v\d+(?:(?:alpha|beta)\d)?|localhost|\d+(?:\.\d+){{3}}(?::\d+)?"
"""What may be shown of a URL: a short word, a version or an address."""
_WORD = r"[A-Za-z][a-z]{,14}"
_NAME = rf"(?:(?:{_WORD}(?:[A-Z][a-z]{{2,14}})*\d{{,3}}|[a-z\d]{{1,5}})(?:[-_.]+|$))*+"
"""What may be shown as a label of a host or as the name of a parameter."""
_SCHEME = r"[A-Za-z][\w+.-]*://"
_URL = rf"""(?x)
    (?: {_SCHEME} | ^(?= [\w.-]+ (?::\d+|\.[a-z]+) [/?] | [\w.-]*:\S+@ | /\S*[?\#] ) )
    (?: (?P<login> [^\s"/?\#]* | [^\s"/?\#:]* : (?!\d+[/?\#]) [^\s"]* ) @ )?
    (?P<host> [^\s"/?\#;]* )
    (?P<path> [^\s"?\#;]* )
    (?P<parameters> [^\s"]* )
"""
"""The scheme may be missing, and a password may have characters that should have been escaped."""
_TOKEN = r"[A-Za-z\d]{12,}"
"""Unless it is a name, such a run is secret by itself, wherever a program may cut the value."""
_MIN_INFIX = 8


class Secret(NamedTuple):
    """A text and what is shown in its place. If it ``is_word``, it is masked only where it is no part of a word."""

    text: str
    mask: str
    is_word: bool


def secret(text: str, mask: str = MASK) -> Secret:
    return Secret(text, mask, is_word=len(text) < _MIN_INFIX)


def may_be_shown(name: str, value: str) -> bool:
    allowed = TRIVIAL_VALUE if re.match(_SECRET_NAME, name) else _ORDINARY_VALUE
    return name == _TEST_NAME or bool(re.fullmatch(allowed, value))


def is_telling(name: str, value: str) -> bool:
    """Return whether a setting has the name of a secret, or a token in its value."""
    return bool(re.match(_SECRET_NAME, name) or _tokens(value))


def _tokens(value: str) -> list[str]:
    return [run for run in re.findall(_TOKEN, unquote(value)) if not re.fullmatch(_NAME, run)]


def secret_parts(name: str, value: str) -> Iterator[Secret]:
    """Yield the secrets in the URLs, the settings and the lines of a variable's value."""
    yield from secrets_in_urls(value)
    yield from map(secret, _tokens(value))

    parts = [line.strip() for line in value.splitlines()]
    parts += re.findall(r"^[\w.-]+:(?!//)([^\s:]+)$", value)  # user:password
    if re.match(_SECRET_NAME, name):
        parts += re.split(r"[\s,;]+", value)
    yield from (secret(part) for part in parts if not may_be_shown("", part))

    for key, *forms in re.findall(_SETTING, value) if re.match(_START_OF_SETTINGS, value) else ():
        if not may_be_shown(key, part := "".join(forms)):
            yield secret(part)


def tokens_in_paths(value: str) -> Iterator[Secret]:
    """A path may be that of a URL, so a token is shown only in the name of a file or folder that exists."""
    for path in value.split(os.pathsep) if re.fullmatch(_PATH, value) else ():
        for run in re.finditer(rf"{_TOKEN}(?=([^/]*))", path):
            if not re.fullmatch(_NAME, run[0]) and not os.path.lexists(os.path.expanduser(path[: run.end(1)])):
                yield secret(run[0])


def secrets_in_urls(value: str) -> Iterator[Secret]:
    texts = re.split(rf"[\s,;]+(?={_SCHEME})", value)
    texts += [text.replace(" ", "%20") for text in texts if " " in text and re.match(_SCHEME, text)]
    for url in (url for text in texts for url in re.finditer(_URL, text)):
        user, _, password = (url["login"] or "").partition(":")
        if not re.fullmatch(TRIVIAL_VALUE, password):
            yield secret(password)
        yield from _of_part(user, "{}@")

        labels = re.findall(r"[\w-]+", url["host"])
        for label in (label for label in labels if not re.fullmatch(_NAME, label)):
            yield from (secret(label), secret(label.lower()))
        if url["host"] or not re.match(_SCHEME, url[0]):  # otherwise, the path is that of a file
            yield from _of_path(url["host"], url["path"])
        for before, parameter in re.findall(r"([?#&;])([^?#&;]+)", url["parameters"]):
            yield from _of_parameter(before, parameter)


def _of_path(host: str, path: str) -> Iterator[Secret]:
    """A word may also name a folder, so it is masked only after the segments before it."""
    start = shown = ""
    for segment in path.split("/")[1:]:
        yield from _of_part(segment)
        is_plain = re.fullmatch(_PLAIN_PART, segment)
        start += f"/{segment}"
        shown += f"/{segment if is_plain else MASK}"
        if not is_plain and re.fullmatch(_WORD, segment):
            yield from (Secret(before + start, before + shown, is_word=True) for before in ("", host))


def _of_parameter(before: str, parameter: str) -> Iterator[Secret]:
    name, _, value = parameter.partition("=")
    if not value.strip("=") or not re.fullmatch(_NAME, name):
        yield from _of_part(parameter, before + "{}")
    if re.fullmatch(TRIVIAL_VALUE, value):
        return
    if re.fullmatch(_PLAIN_PART, value) and may_be_shown(name, value):
        yield Secret(parameter, f"{name}={MASK}", is_word=True)
    else:
        yield secret(value)


def _of_part(part: str, *places: str) -> Iterator[Secret]:
    """A word may be in any sentence, so it is masked only as a whole string, and in the ``places``."""
    if re.fullmatch(_PLAIN_PART, unquote(part)):
        return
    if re.fullmatch(_WORD, part):
        yield from (secret(place.format(part), place.format(MASK)) for place in ("'{}'", '"{}"', *places))
    else:
        yield secret(part)
