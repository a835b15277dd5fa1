"""Each statement that the election code of a system logs is a step of a known kind, or does not matter (``-``).

``statements/`` lists them with example values. They are those of etcd's package ``raft`` (``raft.go``, ``node.go`` and
``log.go``, from 2017 to 3.7), ``hashicorp/raft`` (1.1.2 and after 1.7.3), ``ra`` (2.9.1, 2.17.1 and later, from level
info on), Patroni (4.0.6, 4.1.6 and 5.0.0; texts about the primary and the lock), Redis's ``sentinel.c`` (7.0.15
and 8), ZooKeeper's ``FastLeaderElection`` (3.4.14, 3.8.0 and later), and the messages of MongoDB 8.3 (id 0 where no
run has shown the number).
"""

from __future__ import annotations

from importlib import import_module
from pathlib import Path

import pytest

from conclave.systems.logs.format import IRRELEVANT
from conclave.systems.logs.unwrap import unwrap


@pytest.mark.parametrize(
    "table", sorted((Path(__file__).parent / "statements").glob("*.txt")), ids=lambda one: one.stem
)
def test_each_statement_is_classed(table: Path) -> None:
    of = import_module(f"conclave.systems.logs.formats.{table.stem}").FORMAT
    for row in table.read_text().splitlines():
        expected, text = row.split(maxsplit=1)
        line = unwrap("a.log", 1, text)
        with_level = unwrap("a.log", 1, f"INFO: {text}") if table.stem == "patroni" else line
        name, _ = of.find(line) or ("unread" if of.is_relevant(with_level) else IRRELEVANT, None)
        is_read = name != IRRELEVANT and any(word in text for word in of.keywords)
        assert (name if is_read else "-") == expected, text
