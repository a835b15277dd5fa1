"""The audit before "holds": compiled steps and predicates are compared with the model's own Python.

Counterexamples are replayed, so a compiler bug cannot fake a violation. The audit is the counterpart for proofs:
differential testing on the very configuration that was checked. Start with ``comparison.py``, which compares one state.
``by_coverage.py`` chooses the states after a search, and ``random_runs.py`` for engines that list no states.
``discrepancy.py`` reports a difference, and ``unreached.py`` turns the same coverage into a note for the author.
"""
