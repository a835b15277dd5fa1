"""Saves checkpoints of zones in the middle of their searches. Run it in a folder ``saved-zones-N`` to store them."""

import io
import tarfile
from contextlib import redirect_stdout, suppress
from itertools import count
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest

from conclave.command.main import main
from conclave.engines.search.disk.checkpoint import Checkpoint
from conclave.engines.zones.kernels_locations import Edge, FoldedEdge
from conclave.engines.zones.kernels_matrix import Location
from conclave.engines.zones.kernels_passed import PassedList, Zone

CHECKS = {
    "stalls": "./standby.py n=2 latency=7 --property uniqueness",
    "symmetry": "./rivals.py n=3 latency=7 slow_links=0 crashes=1 --property termination",
    "instants": "./row.py n=2 pauses=1 skew=0 --property uniqueness",
}
ARCHIVE = "checkpoints.tar.xz"
FIELDS = "fields.txt"
_SAVES = 8


class _Killed(BaseException):
    """Ends a check without a chance to save again."""


def command(name: str, *options: str) -> list[str]:
    return ["run", *CHECKS[name].split(), "--exhaustive", "--bounded", "--threads", "1", "--json", *options]


def save(name: str, directory: Path) -> None:
    """Leave the checkpoint of a check that was killed after some short slices."""
    commit = Checkpoint.commit
    saves = count(1)

    def commit_and_die(*arguments) -> None:
        commit(*arguments)
        if next(saves) == _SAVES:
            raise _Killed

    with pytest.MonkeyPatch.context() as patch, suppress(_Killed), redirect_stdout(io.StringIO()):
        patch.setattr("conclave.engines.zones.search._SLICE", 20)
        patch.setattr("conclave.checking.zone_checkpoint.ZoneCheckpoint.is_due", True)
        patch.setattr(Checkpoint, "commit", commit_and_die)
        main(command(name, "--checkpoint", str(directory)))


def fields_of_records() -> str:
    """Return the offset of each field of the records in the heap."""
    records = Location, Edge, FoldedEdge, Zone, PassedList
    return "".join(f"{one.__name__}.{name} {field.offset}\n" for one in records for name, field in one.fields.items())


if __name__ == "__main__":
    Path(FIELDS).write_text(fields_of_records())
    with TemporaryDirectory() as scratch, tarfile.open(ARCHIVE, "w:xz") as archive:
        for check in CHECKS:
            save(check, Path(scratch, check))
            archive.add(Path(scratch, check), check)
