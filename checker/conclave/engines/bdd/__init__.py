"""Symbolic model checking with binary decision diagrams (BDDs).

The reachable states give an inductive invariant, and a fair-cycle search gives a lexicographic ranking function. Z3
then checks both without BDDs. Start with ``prover.py``, which tries several encodings in turns.

* The question: ``subject.py`` has the compiled system, and ``properties.py`` its bad states and bad runs.
* The encoding: ``encoding.py`` represents links exactly or as sets of messages, with ``queues.py`` and
  ``variables.py``. ``bit_vectors.py`` and ``diagrams.py`` turn the result into BDDs.
* The search: ``reachable.py`` or ``views.py`` finds an invariant, and ``ranking.py`` a ranking function. ``proof.py``
  holds them as plain data.
* The confirmation: ``confirm.py`` has Z3 discharge (``discharge.py``) the obligations of the proof (``obligations.py``)
  and of the encoding (``simulation.py``), and writes the certificate.
"""
