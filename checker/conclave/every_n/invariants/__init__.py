"""Inductive invariants: lemmas are stated or guessed, and Z3 proves that every step preserves them."""
