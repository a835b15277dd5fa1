"""Looks beyond the horizon, before a property is said to hold up to it. ``look.py`` is the entry point."""
