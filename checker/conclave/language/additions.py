"""The address at which users' copies of the shipped models of one release import ``added``; see ``compatibility``."""

from conclave.language.compatibility.additions import added

__all__ = ["added"]
