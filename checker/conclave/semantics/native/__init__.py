"""Compiles a transition system to machine code with LLVM, over states that are bit-packed into 64-bit words.

Start with ``compiled.py``, which gives a search the addresses of the generated functions. ``executable.py`` is
the part of its interface that a table of states offers, too.

- States: ``layout.py`` places the cells, as ``word_packing.py`` groups them, and ``queues.py`` encodes queues.
  ``initial_states.py`` lists the initial states.
- Steps: ``step.py`` emits the successor function, with ``guards.py``, ``errors.py`` and ``effects.py`` for the parts
  of a step. ``normalize.py`` shifts unbounded counters, and ``confluent.py`` applies a partial-order reduction.
  ``obsolete.py`` and ``idle.py`` skip ignored messages, which ``link_editor.py`` takes from a link.
  ``saturation.py`` saturates the gaps between growing numbers.
- Properties: ``predicates.py`` emits their checks. ``probes.py`` records a state for each branch, for the audit, by
  the decision trees of ``branches.py``.
- LLVM: ``expressions.py`` translates expressions, ``assembly.py`` builds the IR as text, and ``jit.py`` compiles it.

``kernels/`` compiles the search routines themselves, which are the same for every model.
"""
