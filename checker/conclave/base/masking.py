"""Masks secrets in the text that comes from real code: its messages, its state, its output and its errors.

Text is masked where it is made, before anything shortens it, so that every report, page and saved run has the same.
A value of the environment becomes ``<$NAME>``, and a credential that its form gives away becomes ``***``.
"""

import os
import re
from collections.abc import Iterator
from functools import lru_cache
from itertools import count

MASK = "***"
_TYPED = "CONCLAVE_SECRET_"
_TYPED_MASK = rf"<\${_TYPED}\w+>"

_CREDENTIAL = r"(?:password|passwd|pwd|secret|authorization|(?:access|api|auth|secret)[_-]?(?:key|token))"
"""A token alone is no credential here: elections have fencing tokens, and rings pass one."""
_SECRET_VARIABLE = r"(?i)(?!PWD$|OLDPWD$|.*(FILE|PATH|DIR|SOCK)$).*(PASS|PWD|SECRET|TOKEN|KEY|AUTH|CREDENTIAL|COOKIE)"
_ORDINARY_VALUE = r"(?s).{,7}|[A-Za-z]{,15}|[-\d.:,]{,15}|[\d.]+:\d+|[.~]{,2}/.*"
"""What is taken for no secret unless its name says so: a short text, a word, a number, an address or a path."""
_TRIVIAL_VALUE = r"(?is).{,3}|\d{,5}|true|false|none|null"
_WHOLE_WORD = 8
"""A shorter value is masked only as a word of its own."""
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


def hidden_argument(argument: str) -> str:
    """Move the secret of a command's ``name=value`` into the environment, and return the argument with its mask.

    So it is masked like any value from there, and reaches the processes that the command starts.
    """
    parts = re.fullmatch(r"(?s)(?:--\w+=)?(\w+)=(.*)", argument)
    if parts is None or re.fullmatch(f"{_TRIVIAL_VALUE}|{_TYPED_MASK}", value := parts[2].strip()):
        return argument
    if not re.search(rf"(?i){_CREDENTIAL}$", parts[1]) and not any(re.search(form, value) for form in _FORMS):
        return argument
    if hidden(value) == value:
        names = (f"{_TYPED}{parts[1].upper()}{k or ''}" for k in count())
        os.environ[next(name for name in names if name not in os.environ)] = value
    return argument[: parts.start(2)] + hidden(value)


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
    return tuple(vars(os.environ).get("_data", os.environ).items())


@lru_cache(4096)
def _masked(text: str, environment: tuple[tuple[bytes, bytes], ...]) -> str:
    for value, mask in _secrets(environment):
        if value in text:
            pattern = re.escape(value)
            if len(value) < _WHOLE_WORD:
                pattern = rf"(?:(?<![^\W_])|(?<=\\x..)|(?<=\\[nrt])){pattern}(?![^\W_])"
            text = re.sub(pattern, mask, text)
    for form in _FORMS:
        text = re.sub(form, _without_secret, text)
    return text


def _without_secret(match: re.Match[str]) -> str:
    if re.fullmatch(r"<\$\w+> ?", match["secret"]):
        return match[0]
    start, end = match.span("secret")
    return match.string[match.start() : start] + MASK + match.string[end : match.end()]


@lru_cache(4)
def _secrets(environment: tuple[tuple[bytes, bytes], ...]) -> list[tuple[str, str]]:
    """Return each spelling of a secret with its mask. The longest come first, since they may contain others."""
    masks: dict[str, str] = {}
    parts: list[str] = []
    for name, value in sorted((os.fsdecode(name), os.fsdecode(value).strip()) for name, value in environment):
        harmless = _TRIVIAL_VALUE if re.match(_SECRET_VARIABLE, name) else _ORDINARY_VALUE
        if not re.fullmatch(harmless, value):
            mask = "<$" + re.sub(r"\W", "_", name) + ">"
            masks = dict.fromkeys(_spellings(value), mask) | masks
            parts += _parts(value)
    masks = {spelling: MASK for part in parts for spelling in _spellings(part)} | masks
    return sorted(masks.items(), key=lambda item: -len(item[0]))


def _parts(value: str) -> Iterator[str]:
    """Yield the secrets that a program may take out of a value: its passwords, and the lines of a key."""
    from urllib.parse import unquote

    passwords = [match["secret"] for form in _FORMS for match in re.finditer(form, value)]
    pairs = re.findall(r"^[\w.-]+:(?!//)([^\s:]+)$", value)  # user:password
    passwords += [one for one in pairs if not re.fullmatch(_ORDINARY_VALUE, one)]
    yield from (one for one in (*passwords, *map(unquote, passwords)) if not re.fullmatch(_TRIVIAL_VALUE, one))
    if "\n" in value:
        yield from (line.strip() for line in value.splitlines() if not re.fullmatch(_ORDINARY_VALUE, line.strip()))


def _spellings(value: str) -> set[str]:
    import json
    from base64 import b64encode
    from urllib.parse import quote, quote_plus

    data = os.fsencode(value)
    quoted = (repr(value)[1:-1], repr(data)[2:-1], json.dumps(value)[1:-1], quote(data, safe=""), quote_plus(data))
    return {value, " ".join(value.split()), *quoted, b64encode(data).decode()}
