"""Proof certificates as files: ``writing.py`` saves them, and ``verification.py`` checks them against their model."""
