"""Looks beyond the horizon, before a property is said to hold up to it.

The *horizon* is the states in which a bound (``within``) cuts off a step. A bug may lie just behind it, or in a loop
in which terms grow forever, so such verdicts are tested on two copies of the model:

- The *counted model* has unbounded counters for the numbers that only grow, and ``within`` limits their spread.
  ``number_flow.py`` guesses these numbers, the compiler checks the guess, and ``counting.py`` searches the copy.
- The *lifted model* ignores its bounds (``lifting.py``), and has too many states to search. ``look.py`` takes walks
  in it (``stepper.py``, ``schedules.py``), on which ``bad_states.py``, ``bad_prefixes.py`` and ``loops.py`` look for
  violations that are not spurious (``wider_bounds.py``, ``choices.py``). ``induction.py`` proves that a loop with
  growing numbers repeats forever, and ``findings.py`` makes a verdict of a run.

A run is tested for being spurious by executing it with larger numbers (``named_numbers.py``) and longer ranges
(``enumerations.py``). ``goal_walks.py`` asks whether a goal that the horizon hides is reachable beyond it.

Start with ``revision.py``, the entry point, then read ``look.py``. For a large model with durations, the default
engine tries the counted model before the bounded one has ended (``counted_first.py``).
"""
