"""The engines as users choose them: each adapts an algorithm in ``engines/`` to the ``Engine`` interface.

An adapter takes a ``Request``, runs its algorithm, has the interpreter replay each counterexample, and returns the
verdicts. Start with ``explorer/``, then read ``auto/``.

- ``explorer/``: explicit-state model checking, which decides every property if the states fit.
- ``auto/``: the default, a portfolio of the explorer and the other engines.
- ``por/``: the explorer with partial-order reduction.
- ``symbolic/``: bounded model checking, PDR and induction, with SAT and SMT solvers.
- ``bdd/``: proofs with decision diagrams.
- ``every_n/``: proofs for every number of nodes.
- ``simulate/``: random runs, which can only find violations.

To add an engine, make a folder here whose module *engine* has a subclass of ``Engine`` (``checking/engine.py``).
``conclave run --engine`` finds it by itself. The cross-checks ask it if it sets ``is_cross_checker``, and the default
engine runs it if it declares a ``role``.
"""
