"""Reads the entries in the TOML files of this folder: for each feature, a right model and a wrong one.

The ``source`` of an entry has both: ``«right ¦ wrong»`` marks the one place in which they differ. Its other keys are
the fields of ``Feature``.
"""

import re
import tomllib
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path

import conclave

_CHOICE = re.compile(r"«(.*?) ¦ (.*?)»", re.S)


@dataclass(frozen=True)
class Feature:
    """Two models that only this feature tells apart.

    covers: the public names, the arguments of steps (``prompt=``) and the parameters that the entry stands for.
    breaks: the property that holds in the right model, and fails in the wrong one.
    parameters: those of every command.
    fault: the parameters that the bug needs, too, and that ``conclave faults`` has to find by itself.
    limit: words that a command which only searches the model as it is bound must print.
    refusals: by command, the words with which it refuses these models.
    needs: the modules that the models import.
    """

    name: str
    covers: Sequence[str]
    source: str
    breaks: str = "uniqueness"
    parameters: str = ""
    fault: str = ""
    limit: str = ""
    refusals: Mapping[str, str] = field(default_factory=dict)
    needs: Sequence[str] = ()
    is_code: bool = False

    @property
    def assignments(self) -> list[str]:
        return [*self.parameters.split(), *self.fault.split()]

    @property
    def pieces(self) -> list[str]:
        """The text before the difference, its right form, its wrong form, and the text after it."""
        names = sorted({*re.findall(r"\w+", self.source)}.intersection(conclave.__all__))
        return _CHOICE.split(f"from conclave import {', '.join(names)}\n{self.source}")

    def text(self, is_wrong: bool) -> str:
        before, right, wrong, after = self.pieces
        return before + (wrong if is_wrong else right) + after


FEATURES = {
    name: Feature(name, is_code=file.stem == "code", **entry)
    for file in sorted(Path(__file__).parent.glob("*.toml"))
    for name, entry in tomllib.loads(file.read_text(encoding="utf-8")).items()
}
