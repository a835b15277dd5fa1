"""Proofs for one configuration from the model's lemmas, and from the fact that all runs end.

Start with ``claims.py``, which has the argument and says what must be shown. ``invariant.py`` finds the lemmas that are
inductive. ``ranking.py`` shows that runs end, with the signals that ``signals.py`` guesses. Both ask a SAT solver
(``queries.py``, ``clauses.py``), and ``prover.py`` puts them together. ``counters.py`` extends the proof to unbounded
counters, and ``certificate.py`` states it again for Z3 and cvc5.
"""
