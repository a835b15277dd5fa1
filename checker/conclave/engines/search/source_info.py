"""What tells whether a checkpoint still belongs to the source of its model."""

import math
from dataclasses import dataclass


@dataclass(frozen=True)
class SourceInfo:
    """Facts about a model's source, for validating checkpoints. By default, nothing is known.

    digest: hash of the code; empty if the model depends on more than its source.
    edited_at: the latest modification time of the user's files.
    corrected_in: the versions that have changed the steps of a shipped model that it uses.
    """

    digest: str = ""
    edited_at: float = math.inf
    corrected_in: frozenset[str] = frozenset()
