"""Exact minimum and maximum costs of reaching a goal, such as message complexity. Start with ``bounds.py``."""
