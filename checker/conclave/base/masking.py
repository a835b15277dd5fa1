"""Masks secrets in the text that comes from real code: its messages, its state, its output and its errors.

Text is masked where it is made, before anything shortens it, so that every report, page and saved run has the same.
A value of the environment becomes ``<$NAME>``. Its secret parts, and a credential that its form gives away, become
``***``.
"""

import os
import re
from collections.abc import Iterator
from functools import lru_cache
from itertools import count
from urllib.parse import unquote

from conclave.base.secret_parts import MASK as MASK
from conclave.base.secret_parts import (
    TRIVIAL_VALUE,
    Secret,
    is_telling,
    may_be_shown,
    secret,
    secret_parts,
    secrets_in_urls,
    tokens_in_paths,
)

_TYPED = "CONCLAVE_SECRET_"
_TYPED_MASK = rf"<\${_TYPED}\w+>"

_CREDENTIAL = r"(?:password|passwd|pwd|secret|authorization|(?:access|api|auth|secret)[_-]?(?:key|token))"
"""A token alone is no credential here: elections have fencing tokens, and rings pass one."""
_FORMS = (
    r"://[^\s/:@'\"]*:(?P<secret>[^\s/'\"{]+)@",
    rf"(?i){_CREDENTIAL}\\?['\"]?\]?(?: ?[:=] ?| )b?(\\?['\"])(?P<secret>.+?)(?<!\\)\1",
    rf"(?i)(?:^|[?&; '\"])\w*{_CREDENTIAL}=(?!None\b)(?P<secret>[^\s&;'\"{{(),[]+)(?=[\s&;]|(?<!=b)['\"]|$)",
    r"(?i)(?:authorization|x-api-key|x-[a-z]+-token): (?:(?:basic|bearer|token) )?(?P<secret>[^\s\\'\"][^\r\n\\'\"⏎]*)",
    r"\b(?:Basic|Bearer) (?=[a-z]*[-A-Z\d_])(?P<secret>[\w.~+/-]{8,}=*)",
    r"['\"]digest['\"], b?['\"][^:'\"]*:(?P<secret>[^'\"]+)",  # ZooKeeper
    r"\bauth=\('[^']*', '(?P<secret>[^']+)",
)
"""Credentials in URLs, under a telling name, in a query or a connection string, and in the headers of HTTP."""
_WORD_START = r"(?:(?<![^\W_])|(?<=\\x..)|(?<=\\[nrt])|(?<=%[\dA-Fa-f]{2}))"
_WHITESPACE = r"(?:[\s+]|\\+[nrt]|%(?:25)?(?:20|0[9AaDd]))+"
_SHORTENED = r"[\w-]{6,}(?=\.\.\.|…)|(?:(?<=\.\.\.)|(?<=…))[\w-]{6,}"
_loaded: dict[tuple[bytes, bytes], None] = {}
"""The settings from files that count as variables of the environment."""


def add_setting(name: str, value: str) -> None:
    """Mask a setting from a file like a variable of the environment, if it is written as one or may hold a secret."""
    if name.isupper() or may_hold_secret(name, value):
        _loaded[os.fsencode(name), os.fsencode(value)] = None


def may_hold_secret(name: str, value: str) -> bool:
    return is_telling(name, value) or _has_credential(value)


def hidden_argument(argument: str) -> str:
    """Move the secret of a command's ``name=value`` into the environment, and return the argument with its mask.

    So it is masked like any value from there, and reaches the processes that the command starts.
    """
    parts = re.fullmatch(r"(?s)(?:--\w+=)?(\w+)=(.*)", argument)
    if parts is None or re.fullmatch(f"{TRIVIAL_VALUE}|{_TYPED_MASK}", value := parts[2].strip()):
        return argument
    if not re.search(rf"(?i){_CREDENTIAL}$", parts[1]) and not _has_credential(value):
        return argument
    if hidden(value) == value:
        names = (f"{_TYPED}{parts[1].upper()}{k or ''}" for k in count())
        os.environ[next(name for name in names if name not in os.environ)] = value
    return argument[: parts.start(2)] + hidden(value)


def _has_credential(value: str) -> bool:
    has_token = "://" in value and any(one.mask == MASK for one in secrets_in_urls(value))
    return has_token or any(re.search(form, value) for form in _FORMS)


def hidden(value: str) -> str:
    """Return the mask of a secret that was typed, and any other value as it is."""
    return next((f"<${name}>" for name in os.environ if name.startswith(_TYPED) and os.environ[name] == value), value)


def revealed(text: str) -> str | None:
    """The inverse of ``hidden``. Return None for the mask of a secret that another command has got."""
    return os.environ.get(text[2:-1]) if re.fullmatch(_TYPED_MASK, text) else text


def masked(text: str) -> str:
    """Return the same object if it has no secret, so that a sentence keeps its parts."""
    result = _masked(str.__str__(text), _environment())
    return text if result == text else result


def masked_bytes(data: bytes) -> bytes:
    return masked(data.decode(errors="surrogateescape")).encode(errors="surrogateescape")


def masked_under(name: str, text: str) -> str:
    """Replace the masked text of a string if the name of its variable tells that it is a credential."""
    is_credential = re.search(rf"(?i){_CREDENTIAL}['\"]?\]?$", name) and re.match(r"b?['\"](?!<\$)[^'\"]", text)
    return repr(MASK) if is_credential else text


def fits(one: str, other: str) -> bool:
    """Return whether two texts may differ only in secrets. A value that is masked here may be plain elsewhere."""
    return one == other or _covers(one, other) or _covers(other, one)


def _covers(pattern: str, text: str) -> bool:
    from fnmatch import fnmatchcase
    from glob import escape

    parts = re.split(r"<\$\w+>|\*\*\*", pattern)
    return len(parts) > 1 and fnmatchcase(text, "*".join(map(escape, parts)))


def _environment() -> tuple[tuple[bytes, bytes], ...]:
    # Through its public methods, the environment takes longer to read than a text to mask.
    return (*vars(os.environ).get("_data", os.environ).items(), *_loaded)


@lru_cache(4096)
def _masked(text: str, environment: tuple[tuple[bytes, bytes], ...]) -> str:
    secrets = _secrets(environment)
    for one, clue in secrets:
        if clue in text:
            text = _pattern(one).sub(one.mask.replace("\\", r"\\"), text)
    if "..." in text or "…" in text:
        text = re.sub(_SHORTENED, lambda rest: MASK if _is_rest_of_secret(rest[0], secrets) else rest[0], text)
    for form in _FORMS:
        text = re.sub(form, _without_secret, text)
    return text


def _without_secret(match: re.Match[str]) -> str:
    if re.fullmatch(r"<\$\w+> ?", match["secret"]):
        return match[0]
    start, end = match.span("secret")
    return match.string[match.start() : start] + MASK + match.string[end : match.end()]


def _is_rest_of_secret(text: str, secrets: list[tuple[Secret, str]]) -> bool:
    """Libraries shorten the values that they quote in errors."""
    return not text.isalpha() and any(one.mask == MASK and text in one.text for one, _ in secrets)


@lru_cache(4)
def _secrets(environment: tuple[tuple[bytes, bytes], ...]) -> list[tuple[Secret, str]]:
    """Return each secret with a text that all its spellings contain. The longest come first, as they contain others."""
    values: list[Secret] = []
    parts: list[Secret] = []
    for name, value in sorted((os.fsdecode(name), os.fsdecode(value).strip()) for name, value in environment):
        if not may_be_shown(name, value):
            values.append(secret(value, "<$" + re.sub(r"\W", "_", name) + ">"))
            parts += (*_passwords(value), *secret_parts(name, value))
        parts += tokens_in_paths(value)

    by_text: dict[str, Secret] = {}
    for one in (*values, *parts):
        for text in _encodings(one):
            by_text.setdefault(text, one._replace(text=text))
    secrets = sorted(by_text.values(), key=lambda one: -len(one.text))
    return [(one, max(re.findall(r"[A-Za-z0-9]*", one.text), key=len)) for one in secrets]


def _passwords(value: str) -> Iterator[Secret]:
    passwords = (match["secret"] for form in _FORMS for match in re.finditer(form, value))
    return (secret(one) for one in passwords if not re.fullmatch(TRIVIAL_VALUE, one))


def _encodings(one: Secret) -> Iterator[str]:
    from base64 import b64encode

    yield one.text
    if not re.fullmatch(TRIVIAL_VALUE, decoded := unquote(one.text, errors="surrogateescape")):
        yield decoded
        yield b64encode(os.fsencode(decoded)).decode()
    yield b64encode(os.fsencode(one.text)).decode()


@lru_cache(1024)
def _pattern(one: Secret) -> re.Pattern[str]:
    """Match each character in each spelling, since every library escapes other ones."""
    pattern = "".join(map(_spellings, re.findall(r"[A-Za-z0-9]+|\s+|.", one.text)))
    return re.compile(rf"{_WORD_START}{pattern}(?![^\W_])" if one.is_word else pattern)


def _spellings(text: str) -> str:
    """Return a pattern for a run of letters and digits, a run of whitespace, or one other character."""
    import json

    if text.isascii() and text.isalnum():
        return text
    if text.isascii() and text.isspace():
        return _WHITESPACE

    data = os.fsencode(text)
    escaped = {text, repr(text)[1:-1], repr(data)[2:-1], json.dumps(text)[1:-1], data.decode("latin-1"), f"\\{text}"}
    if text == "+":  # in a query, it stands for a space
        escaped |= {" ", "%20"}
    percent = "".join(f"%(?:25)?{byte:02x}" for byte in data)
    return f"(?:(?i:{percent})|{'|'.join(map(re.escape, sorted(escaped, key=lambda one: (-len(one), one))))})"
