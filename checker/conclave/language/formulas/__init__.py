"""Temporal formulas, their normal form, and the patterns that engines recognize."""
