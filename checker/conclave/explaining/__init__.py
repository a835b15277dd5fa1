"""Explains a result, and advises on it. No proof trusts this layer.

Commands call it once the verdicts stand, as an extra (``questions/extras.py``), which refuses a stronger verdict.
It stands above ``checking/``, since shrinking and advice run whole checks.

Start with ``shrinking/``, which rids a counterexample of needless faults and steps, and prepares it for display.

* ``why/`` finds the steps and the lines that decide a violation, and ``timing/`` what its timers contribute.
* ``advice/`` suggests what to change after a ✗, and tries it.
* ``several/`` lists further counterexamples that use other rules or faults.
* ``deposals.py`` names the faults that depose a leader although *stability* holds.
* ``failover/`` measures the usual failover by random runs.
* ``example_runs.py`` finds a run to draw if nothing is violated, with the short searches of ``lookahead.py``.
* ``expressions/`` evaluates what a user asks about a state, and ``expression_limits.py`` bounds its time and memory.
* ``node_versions.py`` says which code a node runs in a rolling upgrade.
* Explanations and reports share ``answers.py``, ``time_axis.py``, ``run_ending.py`` and ``discarded_identities.py``.
"""
