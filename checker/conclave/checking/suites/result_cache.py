"""What earlier checks have found, kept in the user's cache: a configuration that nothing has changed about is known.

What is kept is what the engines have said. It is compared with what the suite expects now, so that a change of
expectations needs no engine. Kept under a digest of all that an answer depends on (``checking/dependencies.py``), it is
never out of date. Only whole answers are kept: none that somebody, the time or the memory has cut short.
"""

from __future__ import annotations

import contextlib
import hashlib
import math
import os
import re
import sys
import time
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import cache
from importlib.metadata import PackageNotFoundError, requires, version
from pathlib import Path

from conclave.base.cache import cache_directory, cache_places, keep, read_kept
from conclave.base.errors import ConclaveError
from conclave.checking.dependencies import are_untouched, checker_files, dependencies_of, is_as_loaded
from conclave.checking.find_model import find_model
from conclave.checking.suites.check_suites import Plan, check_all, model_of
from conclave.checking.suites.compare import Checked, compare, compare_opinions
from conclave.checking.suites.suite import UNTIL, Configuration
from conclave.checking.suites.worker_results import from_bytes, to_bytes
from conclave.language.tables import has_tables

MOST = 64 << 20
"""Bytes of all that is kept; what was not asked for the longest time goes first."""
_PAUSE = 1.0
"""Seconds between two times that results are kept: each time, hundreds of files are looked at."""


def check_changed(configurations: Sequence[Configuration], plan: Plan, processes: int | None) -> Iterator[Checked]:
    """As ``check_all``, but what earlier checks have found is not looked for again."""
    can_know = all(map(is_as_loaded, checker_files()))
    places = [_place(one, plan) if can_know else None for one in configurations]
    known = [_found(place, one, plan) for place, one in zip(places, configurations, strict=True)]
    rest = [one for one, before in zip(configurations, known, strict=True) if before is None]
    now = check_all(rest, plan, processes)
    waiting, kept_at = dict[Path, Checked](), -math.inf
    try:
        for place, before in zip(places, known, strict=True):
            checked = before or next(now)
            if place is not None and before is None and _is_whole(checked):
                waiting[place] = checked
            if waiting and time.monotonic() - kept_at > _PAUSE:
                _keep(waiting)
                waiting, kept_at = {}, time.monotonic()
            yield checked
    finally:
        _keep(waiting)
    if rest:
        next(now, None)  # which ends its processes
        for directory in cache_places(_directory()):
            _tidy(directory)


def _directory() -> Path:
    return cache_directory() / "found"


def _place(configuration: Configuration, plan: Plan) -> Path | None:
    """Where the answer is kept; None where the text does not tell all that it depends on."""
    files = _files(configuration.model)
    if files is None or not all(map(is_as_loaded, files)):
        return None
    asked = (
        configuration.model,
        sorted(configuration.parameters.items()),
        configuration.bounds is not None,
        None if configuration.chances is None else configuration.chances.get(UNTIL, ""),
        configuration.engine,
        plan.properties,
        plan.engines,
    )
    return _directory() / hashlib.sha256(f"{_checker()} {_digest(files)} {asked!r}".encode()).hexdigest()[:32]


@cache
def _files(model: str) -> tuple[Path, ...] | None:
    """The files that tell all that the answers about a model depend on, if there are such."""
    try:
        if has_tables(find_model(model)):  # the runs of actors are numbers that only one process knows
            return None
        found = dependencies_of(find_model(model))
    except ConclaveError:  # told when it is checked
        return None
    return found.files if found.are_all else None


@cache
def _checker() -> str:
    """Tells this checker, with Python and the libraries that it uses, from any other."""
    needed = [one for one in requires("conclave") or () if "extra ==" not in one]
    libraries = []
    for name in (re.split(r"[^\w.-]", one)[0] for one in needed):
        with contextlib.suppress(PackageNotFoundError):  # one that this platform has no wheel of
            libraries.append(f"{name} {version(name)}")
    return f"{sys.version} {sys.flags.optimize} {libraries} {_digest(checker_files())}"


@cache
def _digest(files: Iterable[Path]) -> str:
    """Tells these files from any others, by place and content."""
    digest = hashlib.sha256()
    for path in files:
        digest.update(f"{path}\n".encode() + hashlib.sha256(path.read_bytes()).digest())
    return digest.hexdigest()


def _found(place: Path | None, configuration: Configuration, plan: Plan) -> Checked | None:
    """What is kept of a configuration, beside what is expected now; None if there is nothing of use."""
    kept = None if place is None else read_kept(place)
    if place is None or kept is None:
        return None
    try:
        before = from_bytes(kept, lambda: model_of(configuration))
        assert before.run is not None
        checked = compare(configuration, before.run, plan.properties)
    except ConclaveError:  # such as an expectation that makes no sense: told when it is checked
        return None
    with contextlib.suppress(OSError):
        os.utime(place)
    return replace(compare_opinions(checked, before.opinions, False), is_as_before=True)


def _is_whole(checked: Checked) -> bool:
    """Whether more time or memory would change nothing."""
    run = checked.run
    if run is None or run.figures is None or not run.figures.complete or checked.interrupted:
        return False
    asked = checked.configuration
    is_counted = (bool(run.costs) or asked.bounds is None) and (run.chances is not None or asked.chances is None)
    return is_counted and all(one.is_final for one in (*run.verdicts, *checked.opinions))


def _keep(results: Mapping[Path, Checked]) -> None:
    if not results or not are_untouched(checker_files()):  # workers read them, too
        return
    for place, checked in results.items():
        files = _files(checked.configuration.model)
        if files is not None and all(map(is_as_loaded, files)):
            keep(place, to_bytes(checked))


def _tidy(directory: Path) -> None:
    """Remove what was not asked for the longest time, where there is too much."""
    with contextlib.suppress(OSError):
        files = sorted(((path.stat(), path) for path in directory.iterdir()), key=lambda file: -file[0].st_mtime)
        size = 0
        for status, path in files:
            size += status.st_size
            if size > MOST:
                path.unlink(missing_ok=True)
