"""The errors that Conclave raises for its users to catch: public, wherever they are defined."""

from conclave.base.errors import (
    Beyond,
    ConclaveError,
    ConclaveWarning,
    Disabled,
    InternalError,
    ModelFault,
    ModelMistake,
    Position,
    UsageError,
)

__all__ = [
    "Beyond",
    "ConclaveError",
    "ConclaveWarning",
    "Disabled",
    "InternalError",
    "ModelFault",
    "ModelMistake",
    "Position",
    "UsageError",
]
