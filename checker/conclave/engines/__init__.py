"""The algorithms that decide a property. ``checking/adapters/`` offers them under the names that users choose.

Start with ``search/``, which decides most checks.

* Explicit states. ``search/`` finds every reachable state, and checks invariants. On the graph of these states,
  ``liveness/`` decides temporal formulas under fairness, and ``probability/`` computes probabilities and expected
  values. ``confluence/`` proves which steps a search may take at once or put off (``--engine por``).
* ``zones/`` searches a model whose durations have many ticks, and stores bounds on its clocks in place of their values.
  ``timed_smt/`` puts such a model to Z3, with a step that lets any admissible time pass.
  ``settings/`` finds all durations for which a property holds, as a formula.
* ``tables/`` gives the steps of a timed model without compiling it, if its nodes share nothing. Random runs use them.
* Symbolic states, for one configuration. ``smt/`` asks Z3 and SAT solvers (``bmc``, ``induction``, ``pdr``), and writes
  the certificates of all engines. ``bdd/`` finds invariants and ranking functions with decision diagrams (``bdd``).
* ``every_n/`` proves a property for every number of nodes (``every-n``). It alone reads the core language, since its n
  has no value; the others read a ``TransitionSystem``.
* ``tla/`` decides nothing itself: it writes a transition system as TLA+, for ``conclave export`` and TLC.
* For all of them, ``audit/`` compares compiled steps with the interpreter before *holds*, and ``counterexamples/``
  confirms and chooses the run that is shown after *violated*.

Imports point one way: smt, search, audit, tables, liveness, bdd, confluence, zones, timed_smt, settings, every_n,
probability, counterexamples, tla.
"""
