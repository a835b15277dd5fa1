"""The engines ``bmc``, ``pdr`` and ``induction``, which ask the solvers in ``engines/smt/``.

Start with ``engine.py``, which has all three. ``finite_runs.py`` reduces an LTL formula to a property of final
states, ``growing_counters.py`` gives counters absolute values for bounded searches, and ``lemma_verdicts.py`` makes
verdicts of the proofs from a model's lemmas.
"""
