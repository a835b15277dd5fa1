"""Proofs that runs end, and how: every step lowers a measure, and no run ends too early."""
