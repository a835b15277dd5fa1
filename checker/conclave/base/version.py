"""The version of Conclave. The package metadata, ``--version`` and stored files take it from here."""

import re

VERSION = "0.17.0"


def is_version(value: object) -> bool:
    return isinstance(value, str) and re.fullmatch(r"[0-9]{1,9}(\.[0-9]{1,9}){2}(\.dev[0-9]{1,9})?", value) is not None


def version_key(version: str) -> list[int]:
    """Return what versions are ordered by. The empty text comes first, and a suffix such as dev0 is ignored."""
    return [int(part) for part in version.split(".") if part.isdecimal()]
