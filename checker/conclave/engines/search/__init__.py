"""Explicit-state exploration: breadth-first search of all reachable states.

Start with ``search.py``, the interface, and ``exploration.py``, which compiles a model and drives its search. The inner
loops are *kernels*: Python functions that ``semantics/native/kernels/`` compiles to machine code.

* Where states are kept: ``memory/``, ``disk/`` or ``cluster/``. ``persistence.py`` has the options for the last two.
  ``resumable.py`` moves a search to disk and saves checkpoints, with ``handover.py`` and ``checkpoint_upgrade.py``.
* Reductions: ``symmetry/`` stores one state of each orbit. ``confluent_runs.py`` recovers the steps that partial-order
  reduction has not stored, and ``restored_runs.py`` those that receive ignored messages. ``dead_cells.py`` resets the
  dead variables of one state.
* Saturated gaps: ``restored_runs.py`` also follows a path with the real numbers, using ``real_numbers.py``.
* Small models: ``state_table.py`` finds their states with an interpreter that skips the steps which are known to be
  disabled (``pruning_interpreter.py``), and ``tabled.py`` presents the result as
  machine code.
* Single runs: ``random_walk.py`` simulates them, and ``shrinking.py`` shortens them.
  ``remembering_interpreter.py`` takes the steps of long walks in Python, and looks up those that it has taken before.

How states are stored:

1. A type splits a value into *leaves*: bounded integers, and queues of them (``language/data/types.py``). Each leaf of
   a variable is a *cell* of the ``TransitionSystem``. A cell that never changes is a constant, and takes no room.
2. ``semantics/native/layout.py`` packs the cells into 64-bit words. Unbounded counters are shifted down after each step
   (``semantics/compiler/normal_form.py``), so states that differ only by such a shift are equal.
3. In memory, *tree compression* reduces the words to a *root* of at most 64 bits. Equal roots mean equal states: there
   is no hash compaction.
4. A hash of the words assigns each state to a *shard*, which has its own hash table of roots. On a cluster, each
   processor owns a part of the states in the same way.
5. On disk, each level of the search is a sorted file of packed states, and merging files removes duplicates.
"""
