"""Logs of clusters under faults, and tampered copies: a folder for each in the ``archives/``, called after its system.

Most are of real clusters on one machine, without the lines about other things; some are written after public reports.
"""

from __future__ import annotations

import tarfile
from functools import cache
from pathlib import Path

from conclave.base.errors import UsageError
from conclave.command.show_explanation import explanation_as_dict, explanation_result
from conclave.loading.find_model import find_model
from conclave.systems.logs.explain import Explanation, explain, parameters_for
from conclave.systems.logs.files import LogFiles
from tests.systems.logs.explained_files import MODELS

Lines = dict[str, list[str]]
GROUPS = {"sentinel-two-primaries": "queue", "sentinel-two-primaries-at-once": "queue"}
"""For logs that mix the elections of several groups, the group that is judged. Lines of the others are ignored."""


@cache
def samples(kind: str) -> dict[str, Lines]:
    """The healthy or the tampered ones, by name."""
    found: dict[str, Lines] = {}
    with tarfile.open(Path(__file__).parent / "archives" / f"{kind}.tar.xz") as archive:
        for member in archive:
            name, _, file = member.name.removesuffix(".log").partition("/")
            found.setdefault(name, {})[file] = archive.extractfile(member).read().decode().splitlines()
    return found


def system_of(sample: str) -> str:
    """Which program has written it."""
    return sample.partition("-")[0]


def saved(logs: Lines, folder: Path) -> list[str]:
    """The files, once they are written."""
    for name, log in logs.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / f"{name}.log").write_text("".join(f"{line}\n" for line in log))
    return [str(folder / f"{name}.log") for name in logs]


def judged(sample: str, logs: Lines, folder: Path) -> tuple[int, Explanation | None]:
    """The exit status for a variant of a sample, and the explanation if the logs are not refused."""
    name = MODELS.get(system_of(sample), "raft")
    model = find_model(name)
    try:
        read = LogFiles(saved(logs, folder), GROUPS.get(sample, ""), [name]).read()
    except UsageError:
        return 2, None
    found = explain(model(**parameters_for(model, read, {})), read)
    explanation_as_dict(found, explanation_result(found, name))
    return 2 if found.doubts else 0 if found.is_explained else 1, found
