"""Gives an adapter the actor that is running."""

from conclave.systems.actors.runtime import Reply, Request, Runtime, Wait, WaitKind, running

__all__ = ["Reply", "Request", "Runtime", "Wait", "WaitKind", "running"]
