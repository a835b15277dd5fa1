"""Puts a model with durations to an SMT solver, with one step that lets any admissible time pass.

Start with ``system.py``, which adds the values of the clocks to the locations of a timed automaton, as expressions.
``encoding.py`` translates these to Z3: cells become bit-vectors, and clocks integers.
``bmc.py`` searches the rounds of ``unrolling.py`` for a violation, and ``runs.py`` has the interpreter follow its path.
``obligations.py`` proves that zones (``invariant.py``) are inductive, one location at a time (``locations.py``), and
``certificate.py`` stores that proof.

The automaton is the one that zones search (``engines/zones/automaton.py``). The encoding reads only its expressions.
It uses no machine code, no matrices and no reductions, and derives the updates of the clocks by itself.
"""
