"""SAT- and SMT-based engines for one configuration: bounded model checking, k-induction and IC3/PDR.

Start with ``symbolic_engines.py``, the entry point, and ``encoding.py``, which translates a transition system to Z3.

* Encoding: ``translate.py``, ``numbers.py`` and ``queue_slots.py`` make bit-vector terms. For SAT solvers,
  ``bit_blasting.py`` turns these into a circuit (``circuit.py``, ``sat.py``).
* Bounded model checking: ``bmc.py`` for state properties, on the unrolling of ``rounds.py``, and ``lasso_search.py``
  for LTL. ``shortening.py`` minimizes counterexamples.
* Proofs: ``k_induction.py``, ``spacer.py`` and ``invariant_proof.py``, which ``portfolio.py`` runs in turns.
  ``lemmas/`` proves properties from the model's lemmas, and from the fact that all runs end.
* Certificates: ``certificate.py`` and ``certificate_check.py``. ``script.py`` writes and reads the SMT-LIB scripts of
  all engines.
* Solvers: every Z3 query in Conclave goes through ``solvers.py``, which shares Z3 among threads and can stop it.
  ``effort.py`` and ``limits.py`` bound the work.
"""
