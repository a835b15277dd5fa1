"""Runs one actor on a real network."""

from conclave.systems.actors.serve import FIRST_PORT, LOOPBACK, PATIENCE, TICK, serve

__all__ = ["FIRST_PORT", "LOOPBACK", "PATIENCE", "TICK", "serve"]
