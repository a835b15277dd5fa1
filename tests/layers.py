"""The layers and packages of Conclave, in the order in which they may import each other."""

from __future__ import annotations

from pathlib import Path

import conclave

PACKAGE = Path(conclave.__file__).parent

LAYERS = {
    "base": "",
    "language": "",
    "semantics": "frontend interpreter traces results requests transitions compiler native",
    "engines": (
        "smt search audit tables liveness bdd confluence zones timed_smt settings every_n probability counterexamples "
        "tla"
    ),
    "loading": "",
    "verdicts": "",
    "workers": "",
    "questions": "",
    "refuting": "",
    "hints": "",
    "checking": "",
    "explaining": "",
    "systems": "actors programs executables logs conformance",
    "regression": "suites faults comparing",
    "command": "reports manual",
}
"""From the lowest up, each with those of its packages that have an order, too."""

PACKAGES = [
    package
    for layer, parts in LAYERS.items()
    for package in [f"{layer}/{part}" for part in parts.split()] + [layer] * (not parts or layer == "command")
]

CONTENT = ("models", "specs")
"""What the tool is about; it knows of the language alone."""
