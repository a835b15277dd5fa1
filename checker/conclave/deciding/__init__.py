"""What a check may ask about a model, and what the answers prove. It knows no engine: a caller passes an ``Ask``.

Start with ``decision.py``, which says what ✓ and ◐ need. It turns an answer and its ``evidence.py`` into verdicts.
Which questions a check asks, and in which order, is up to ``checking/``.

* The question. ``questions.py`` says which timing the parameters of a model stand for, and ``time_method.py`` how that
  time is searched. ``tie_tick.py`` makes a tick fine enough for ties. ``asking/`` puts a question to an engine, in
  time and within the memory.
* The variants of a model. ``sizes/`` makes its queues and numbers finite, and ``lifted/`` removes its bounds.
  Any search may be of such a *stand-in*. ``claims.py`` says what a verdict about it claims, and ``decision.py`` which
  of these claims carry over.
* The limits of a proof. ``cutoffs.py`` lists them. ``offsets.py`` finds out whether the offsets of wall clocks are
  among them, and ``suspend_lengths.py`` names the lengths that suspends have had.
* The assumptions of a proof are evidence from ``timing/`` and ``knowledge/``.
* ``violations.py`` has the interpreter confirm a temporal counterexample, whichever search has found it.
* ``budgets.py`` has the limits on work that nobody has asked for.
"""
