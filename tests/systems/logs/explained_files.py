"""The logs in some files, explained."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from pathlib import Path

from conclave.loading.find_model import find_model
from conclave.systems.logs.explain import Explanation, explain, parameters_for
from conclave.systems.logs.files import LogFiles

LOGS = Path(__file__).parent
MODELS = {"zookeeper": "zookeeper", "sentinel": "sentinel", "patroni": "patroni"}


def lines_of(system: str) -> dict[str, list[str]]:
    """The lines of each member of a system whose logs are kept here."""
    return {path.stem: path.read_text().splitlines() for path in sorted((LOGS / system).glob("*.log"))}


def explained_files(system: str, files: Iterable[Path]) -> Explanation:
    """What becomes of files with the logs of such a system."""
    model, logs = find_model(MODELS.get(system, "raft")), LogFiles([str(file) for file in files]).read()
    return explain(model(**parameters_for(model, logs, {})), logs)


def explained_lines(system: str, lines: Mapping[str, list[str]], folder: Path) -> Explanation:
    """What becomes of the lines of members, once they are saved."""
    for name, log in lines.items():
        (folder / f"{name}.log").write_text("\n".join(log) + "\n")
    return explained_files(system, sorted(folder.glob("*.log")))
