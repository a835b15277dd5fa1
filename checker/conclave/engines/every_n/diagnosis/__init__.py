"""Explains a failed proof by a counterexample to induction. No verdict depends on this package."""
