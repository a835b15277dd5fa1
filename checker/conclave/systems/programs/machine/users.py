"""The modules ``pwd`` and ``grp`` of a program: besides root, there is only its own user."""

import grp
import pwd
from collections.abc import Sequence
from typing import Any

from conclave.systems.programs.machine.file_status import USER

NAME = "user"
_NAMES = {0: "root", USER: NAME}
_USERS = [
    pwd.struct_passwd((name, "x", k, k, "", f"/home/{name}" if k else "/root", "/bin/sh")) for k, name in _NAMES.items()
]
_GROUPS = [grp.struct_group((name, "x", number, [])) for number, name in _NAMES.items()]


def _find(key: object, kind: type, entries: Sequence[Any]) -> Any:
    if not isinstance(key, kind):
        raise TypeError(f"argument must be {kind.__name__}, not {type(key).__name__}")
    for entry in entries:
        if key in (entry[0], entry[2]):
            return entry
    raise KeyError(f"name or number not found: {key!r}")


PWD: dict[str, Any] = {
    "getpwuid": lambda number: _find(number, int, _USERS),
    "getpwnam": lambda name: _find(name, str, _USERS),
    "getpwall": lambda: [*_USERS],
    "struct_passwd": pwd.struct_passwd,
}
GRP: dict[str, Any] = {
    "getgrgid": lambda number: _find(number, int, _GROUPS),
    "getgrnam": lambda name: _find(name, str, _GROUPS),
    "getgrall": lambda: [*_GROUPS],
    "struct_group": grp.struct_group,
}
IDENTITY: dict[str, Any] = {
    **dict.fromkeys(("getuid", "geteuid", "getgid", "getegid"), lambda: USER),
    "getgroups": lambda: [USER],
    "getlogin": lambda: NAME,
}
