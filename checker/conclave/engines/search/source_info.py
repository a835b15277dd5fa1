"""What tells whether a checkpoint still belongs to the source of its model."""

import math
from dataclasses import dataclass


@dataclass(frozen=True)
class SourceInfo:
    """Facts about a model's source, for validating checkpoints. By default, nothing is known.

    digest: hash of the code; empty if the model depends on more than its source.
    edited_at: the latest modification time of the user's files.
    corrected_after: the releases in which a shipped model that it uses had different steps.
    """

    digest: str = ""
    edited_at: float = math.inf
    corrected_after: frozenset[str] = frozenset()
