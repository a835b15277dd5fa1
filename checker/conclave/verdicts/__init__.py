"""What the answers of a check prove: its verdicts, with their limits and assumptions. It searches nothing.

Start with ``decision.py``, which says what ✓ and ◐ need. It turns an answer and its ``evidence.py`` into verdicts.

* A search may be of a changed model, a *stand-in*. ``claims.py`` says what a verdict about it claims, and
  ``decision.py`` which of these claims carry over.
* The limits of a proof. ``cutoffs.py`` lists them. ``offsets.py`` finds out whether the offsets of wall clocks are
  among them, and ``suspend_lengths.py`` names the lengths that suspends have had.
* The assumptions of a proof come from ``timing/`` and ``knowledge/``.
* ``violations.py`` has the interpreter confirm a temporal counterexample, whichever search has found it.
"""
