"""The audit before "holds": compiled steps and predicates are compared with the model's own Python.

Counterexamples are replayed, so a compiler bug cannot fake a violation. The audit is the counterpart for proofs:
differential testing on the very configuration that was checked. It tests a sample of states, and is no proof.

* ``comparison.py`` compares one state. Start here.
* ``by_coverage.py`` chooses the states after a search: one for each branch that the search has taken, and random ones.
  The branches come from ``semantics/native/branches.py`` and ``semantics/native/probes.py``.
* ``random_runs.py`` serves the engines that list no states.
* ``dead_variables.py`` changes the values that a search forgets, which Python must not notice.
* ``budget.py`` limits the random states of these three.
* ``gaps.py`` compares runs with real numbers to their saturated forms.
* ``discrepancy.py`` reports a difference, with its rule or property.
* ``unreached.py`` turns the same coverage into a note for the author.

Zones have their own audit in ``engines/zones/audit.py``, and formulas in ``engines/liveness/ltl/audit.py``.
"""
