"""Tells whether a user has edited a text that Conclave has written, by a checksum on its second line."""

import hashlib
import re

_CHECKSUM_LINE = re.compile(r"^.* does not replace this file once you have edited it\. Checksum: (\w+)\n", re.MULTILINE)


def with_checksum(text: str, writer: str) -> str:
    """writer: how the line begins: the sign of a comment, and the command or the option that writes the file."""
    line = f"{writer} does not replace this file once you have edited it. Checksum: {_checksum(text)}"
    return text.replace("\n", f"\n{line}\n", 1)


def is_intact(text: str) -> bool | None:
    """Return whether a text matches its checksum, or None if it has none."""
    line = _CHECKSUM_LINE.search(text)
    return None if line is None else line[1] == _checksum(text.replace(line[0], "", 1))


def _checksum(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()[:12]
