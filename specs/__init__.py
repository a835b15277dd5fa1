"""The properties that every election shares (``election.py``), and proofs for the shipped models (``proofs/``)."""
