"""Termination proofs: every step decreases a lexicographic ranking function, and runs end only where they may.

The components of the ranking function are the model's measures. Start reading at ``conditions.py``.
"""
