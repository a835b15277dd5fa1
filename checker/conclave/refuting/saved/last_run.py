"""The last counterexample that a check in the working directory has shown. It lives in Conclave's cache.

Each model's own last one is kept, too, for the check after an edit.
"""

import json
import re
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path

from conclave.base.cache import evict, has_link, last_run_path, read_cached, write_cached
from conclave.base.errors import ConclaveError, UsageError
from conclave.refuting.saved.saved_run import SavedRun, has_counterexample, parse_saved_run, save
from conclave.semantics.results.verdict import Run, Verdict
from conclave.semantics.traces.replay import ReplayError

_NAMES = re.compile(r"[0-9a-f]{32}")
_MAX_BYTES = 1 << 20
"""For all other folders together."""


def keep_last_run(result: Run, verdict: Verdict) -> bool:
    """Keep the counterexample of a verdict in place of the previous one, and return whether that succeeded."""
    if not has_counterexample(verdict):
        return False
    path = last_run_path()
    own_path = last_run_path(result.name)
    is_new = read_cached(own_path) is None
    with suppress(ConclaveError, ReplayError):
        content = save(result, verdict).text().encode()
        if is_new:
            evict(path.parent, _NAMES, _MAX_BYTES)
        write_cached(own_path, content)
        if write_cached(path, content) and read_cached(path) == content:
            return True

    if not has_link(path):  # an older run must not pass for this one
        with suppress(OSError):
            path.unlink()
    return False


def read_last_run() -> SavedRun:
    """Raise ``UsageError`` if there is none."""
    content = read_cached(last_run_path())
    if content is not None:
        with suppress(ValueError):  # another version has written it
            return parse_saved_run(json.loads(content))
    raise UsageError(
        "there is no counterexample to replay: conclave run has kept none for this folder; "
        "run a check here that finds one, or name a file that conclave run --save has written"
    )


def read_last_failure(model: str, sources: Iterable[Path]) -> SavedRun | None:
    """Return the last counterexample of a model, if one of its files was saved since. May raise ``OSError``."""
    path = last_run_path(model)
    content = read_cached(path)
    if content is not None and any(source.stat().st_mtime_ns > path.stat().st_mtime_ns for source in sources):
        with suppress(ValueError):
            return parse_saved_run(json.loads(content))
    return None


def forget_last_failure(model: str) -> None:
    if not has_link(path := last_run_path(model)):
        path.unlink(missing_ok=True)
