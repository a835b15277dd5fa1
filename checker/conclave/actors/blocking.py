"""Runs a library's blocking loop inside an actor."""

from conclave.systems.actors.blocking import block_on, call_blocking

__all__ = ["block_on", "call_blocking"]
