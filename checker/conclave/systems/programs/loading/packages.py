"""Adjustments of libraries that would make each start slow, the tick fine, or the time absolute, for no purpose."""

import importlib.metadata
import os
import sys
from collections.abc import Callable
from functools import cache
from pathlib import Path
from types import SimpleNamespace
from typing import Any

from conclave.language.diagnostics.source_positions import LIBRARY_DIRS
from conclave.systems.programs import departures
from conclave.systems.programs.loading import kernel
from conclave.systems.programs.machine.clock import WALL
from conclave.systems.programs.machine.scheduler import current, of_process


@cache
def _records(directory: str, package: str | None) -> tuple[str, ...]:
    """Return the names of the metadata in a directory: of one package, or of all."""
    with kernel.guarded(None):
        found = importlib.metadata.MetadataPathFinder._search_paths(package, [directory])  # type: ignore[attr-defined]
        return tuple(path.name for path in found) if os.path.isdir(directory) else ()


@cache
def installed_version(package: str, directories: tuple[str, ...]) -> str | None:
    with kernel.guarded(None):
        found = importlib.metadata.distributions(name=package, path=list(directories))
        return next((distribution.version for distribution in found), None)


@cache
def _entry_points(record: str) -> tuple[tuple[str, str, str], ...]:
    with kernel.guarded(None):
        points = importlib.metadata.Distribution.at(record).entry_points
        return tuple((point.name, point.value, point.group) for point in points)


def _adjust_metadata(metadata: Any) -> None:
    """Nothing is installed during a check, so the checker searches once, and no process keeps a cache of that."""

    def search(directory: Any, prepared: Any) -> list[Any]:
        return [directory.joinpath(name) for name in _records(str(directory.root), prepared.name)]

    def version(distribution_name: str) -> Any:
        return installed_version(distribution_name, tuple(metadata.sys.path)) or exact_version(distribution_name)

    def entry_points(distribution: Any) -> Any:
        record = str(distribution._path)
        if not record.startswith(LIBRARY_DIRS) or type(distribution) is not metadata.PathDistribution:
            return metadata.Distribution.entry_points.fget(distribution)
        points = (metadata.EntryPoint(*fields)._for(distribution) for fields in _entry_points(record))
        return metadata.EntryPoints(points)

    metadata.PathDistribution.entry_points = property(entry_points)
    exact_version = metadata.version
    metadata.version = version
    metadata.FastPath.search = search
    metadata.FastPath.__new__ = lambda cls, root: object.__new__(cls)


def _adjust_context_keys(context: Any) -> None:
    """OpenTelemetry draws an id for each key, as libraries are imported. The calling line tells keys apart, too."""

    def create_key(keyname: str) -> str:
        caller = sys._getframe(1)
        if caller.f_code.co_name != "<module>":
            return str(exact(keyname))
        return f"{keyname}-{caller.f_globals['__name__']}-{caller.f_lineno}"

    exact = context.create_key
    context.create_key = create_key


def _adjust_cookies(cookiejar: Any) -> None:
    """A jar takes the time of day for each request, even if there are no cookies that could expire."""

    def add_cookie_header(jar: Any, request: Any) -> None:
        if jar._cookies:
            exact_add(jar, request)

    def make_cookies(jar: Any, response: Any, request: Any) -> Any:
        headers = response.info()
        if headers.get_all("Set-Cookie", []) or headers.get_all("Set-Cookie2", []):
            return exact_make(jar, response, request)
        return []

    exact_add = cookiejar.CookieJar.add_cookie_header
    exact_make = cookiejar.CookieJar.make_cookies
    cookiejar.CookieJar.add_cookie_header = add_cookie_header
    cookiejar.CookieJar.make_cookies = make_cookies


def _adjust_proxies(request: Any) -> None:
    """Clients of HTTP decode the whole environment for each request, although it rarely names a proxy."""

    def getproxies_environment() -> Any:
        variables = getattr(request.os.environ, "_data", None)
        if current().process is None or variables is None or b"_proxy" in b" ".join(variables).lower():
            return exact()
        return {}

    exact = request.getproxies_environment
    request.getproxies_environment = getproxies_environment
    if sys.platform == "linux":  # elsewhere, that also asks the system
        request.getproxies = getproxies_environment


def _adjust_elapsed(sessions: Any) -> None:
    """requests converts the duration of each request to a ``timedelta``, which can wait until somebody asks."""

    def elapsed(response: Any) -> Any:
        value = vars(response)["elapsed"]
        return value if isinstance(value, timedelta) else timedelta(seconds=value)

    def set_elapsed(response: Any, value: Any) -> None:
        vars(response)["elapsed"] = value

    timedelta = sessions.timedelta
    sessions.timedelta = lambda seconds: seconds
    models = sessions.Request.__module__  # the use imports it, if all imports are lazy
    sessions.sys.modules[models].Response.elapsed = property(elapsed, set_elapsed)


def _adjust_drain(serving: Any) -> None:
    """After each response, Werkzeug discards input for 10 ms, which would become the tick of everything."""

    def new_selector() -> Any:
        current().world.assumptions.add(departures.WERKZEUG_DRAIN)
        selector = selectors.DefaultSelector()
        return SimpleNamespace(
            register=selector.register, select=lambda timeout: selector.select(0), close=selector.close
        )

    selectors: Any = getattr(serving, "selectors", None)
    if selectors is not None:
        serving.selectors = SimpleNamespace(DefaultSelector=new_selector, EVENT_READ=selectors.EVENT_READ)


def _adjust_serving(serving: Any) -> None:
    """With ``debug=True``, Flask runs the script again in a subprocess, to restart it when a source file changes."""

    def run_simple(hostname: str, port: int, application: Any, *options: Any, **keywords: Any) -> None:
        if keywords.pop("use_reloader", False):
            current().world.assumptions.add(departures.WERKZEUG_RELOADER)
        keywords.pop("use_debugger", None)  # it only changes the page that shows an exception
        exact(hostname, port, application, *options, **keywords)

    exact = serving.run_simple
    serving.run_simple = run_simple
    _adjust_drain(serving)


def _adjust_dates(server: Any) -> None:
    """A server writes the time of day into each response, and into its log."""

    def date_time_string(handler: Any, timestamp: Any = None) -> Any:
        if timestamp is None and not current().world.is_absolute:
            current().world.assumptions.add(departures.HTTP_DATE)
            timestamp = WALL
        return exact(handler, timestamp)

    exact = server.BaseHTTPRequestHandler.date_time_string
    server.BaseHTTPRequestHandler.date_time_string = date_time_string
    server.BaseHTTPRequestHandler.log_date_time_string = lambda handler: "-"


def _adjust_runpy(runpy: Any) -> None:
    """``run_path`` compiles a script itself, which would hide the pending values of its functions."""

    def compile_script(source: bytes, file: str, mode: str, **options: Any) -> Any:
        process = of_process().process
        path = os.path.normpath(os.path.join(process.files.directory, file))
        with kernel.guarded(None):
            is_real = os.path.isfile(path) and Path(path).read_bytes() == source
        if is_real:
            return process.modules.code_of(path)
        return compile(source, file, mode, dont_inherit=True, **options)

    runpy.compile = compile_script


PACKAGES: dict[str, Callable[[Any], None]] = {
    **dict.fromkeys(("importlib.metadata", "importlib_metadata"), _adjust_metadata),
    "http.cookiejar": _adjust_cookies,
    "http.server": _adjust_dates,
    "opentelemetry.context": _adjust_context_keys,
    "requests.sessions": _adjust_elapsed,
    "runpy": _adjust_runpy,
    "urllib.request": _adjust_proxies,
    "werkzeug.serving": _adjust_serving,
}
