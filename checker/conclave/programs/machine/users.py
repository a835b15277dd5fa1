"""The modules ``pwd`` and ``grp`` of a program: there is one user, who is no root."""

from __future__ import annotations

import grp
import pwd
from collections.abc import Callable
from typing import Any

from conclave.programs.machine.file_status import USER

NAME = "user"


def _user() -> pwd.struct_passwd:
    return pwd.struct_passwd((NAME, "x", USER, USER, "", f"/home/{NAME}", "/bin/sh"))


def _group() -> grp.struct_group:
    return grp.struct_group((NAME, "x", USER, []))


def _only(key: object, entry: Callable[[], Any]) -> Any:
    if key not in (NAME, USER):
        raise KeyError(f"name or number not found: {key!r}")
    return entry()


PWD: dict[str, Any] = {
    **dict.fromkeys(("getpwuid", "getpwnam"), lambda key: _only(key, _user)),
    "getpwall": lambda: [_user()],
    "struct_passwd": pwd.struct_passwd,
}
GRP: dict[str, Any] = {
    **dict.fromkeys(("getgrgid", "getgrnam"), lambda key: _only(key, _group)),
    "getgrall": lambda: [_group()],
    "struct_group": grp.struct_group,
}
IDENTITY: dict[str, Any] = {
    **dict.fromkeys(("getuid", "geteuid", "getgid", "getegid"), lambda: USER),
    "getgroups": lambda: [USER],
    "getlogin": lambda: NAME,
}
