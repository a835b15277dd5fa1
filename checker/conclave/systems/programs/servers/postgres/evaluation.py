"""Has SQLite evaluate an expression. The functions that it lacks, or defines otherwise, are Python."""

import sqlite3
from collections.abc import Callable, Mapping
from functools import cmp_to_key, partial
from typing import Any

from conclave.systems.programs.servers.postgres.clock import Clock
from conclave.systems.programs.servers.postgres.errors import Unsupported
from conclave.systems.programs.servers.postgres.functions import FUNCTIONS
from conclave.systems.programs.servers.postgres.values import TIMESTAMPS, convert, to_text


class Evaluator:
    def __init__(self, clock: Clock) -> None:
        self.session_functions: dict[str, Callable[..., Any]] = {}
        """What ``in_session(name, ...)`` calls. The statement that is executed provides them."""
        self.has_numeric = False
        """Whether an expression has computed, converted or returned a ``numeric``."""
        self._clock = clock
        self._error: Exception | None = None
        self._sqlite: sqlite3.Connection | None = None

    def __call__(self, expression: str, names: Mapping[str, Any]) -> Any:
        if self._sqlite is None:
            self._sqlite = self._connect()
        self._error = None
        self.has_numeric |= "'numeric'" in expression or "scaled(" in expression
        try:
            return self._sqlite.execute(f"SELECT {expression}", names).fetchone()[0]
        except sqlite3.Error:
            raise self._error or Unsupported("an expression of this statement") from None

    def close(self) -> None:
        if self._sqlite is not None:
            self._sqlite.close()

    def compare(self, kind: str, a: Any, b: Any) -> int:
        """Return the sign of a difference. NULL is the largest value."""
        if a is None or b is None:
            return (a is None) - (b is None)
        if kind in (*TIMESTAMPS, "interval"):
            return self._clock.compare(a, b)
        return int(a > b) - int(a < b)

    def extreme(self, name: str, kind: str, *values: Any) -> Any:
        """Return the ``min`` or ``max`` of the values that are not NULL."""
        known = sorted((value for value in values if value is not None), key=cmp_to_key(partial(self.compare, kind)))
        return known[0 if name == "min" else -1] if known else None

    def _connect(self) -> sqlite3.Connection:
        clock = self._clock
        strict: dict[str, Callable[..., Any]] = {
            "convert": partial(convert, clock),
            "to_text": partial(to_text, clock),
            "compare": clock.compare,
            "compare_numbers": clock.compare_numbers,
            "shift": clock.shift,
            "subtract": clock.subtract,
            "exact": clock.exact,
            "dated": clock.dated,
            "clock_timestamp": clock.read,
            **FUNCTIONS,
        }
        connection = sqlite3.connect(":memory:")
        for name, function in strict.items():
            connection.create_function(name, -1, partial(self._call, function, True))
        connection.create_function("extreme", -1, partial(self._call, self.extreme, False))
        connection.create_function("in_session", -1, self._in_session)
        return connection

    def _in_session(self, name: str, *arguments: Any) -> Any:
        return self._call(self.session_functions[name], False, *arguments)

    def _call(self, function: Callable[..., Any], is_strict: bool, *arguments: Any) -> Any:
        try:
            return None if is_strict and None in arguments else function(*arguments)
        except Exception as error:
            self._error = error  # SQLite replaces it by one of its own
            raise
