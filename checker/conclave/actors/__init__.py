"""Ordinary Python classes, checked by the explorer through live tables, and run on a real network."""
