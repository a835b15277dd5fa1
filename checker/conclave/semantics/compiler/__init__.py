"""Compiles a model with bound parameters to a ``TransitionSystem``, by symbolic execution of the core language.

Each rule is executed once for each choice of its arguments. Calls are inlined, loops unrolled, and the two sides of
each branch merged. What cannot be compiled with Python's meaning is refused, with its place and a remedy.

Start with ``compile.py`` (the driver), then ``symbolic_values.py`` (what is computed with), ``context.py`` (the state
of one execution) and ``evaluator.py`` (what all parts share).

- What the driver works on: ``cell_layout.py`` has the parts of a state, and ``candidates.py`` the possible steps.
- The core language: ``evaluate.py`` has an entry for each expression, and ``execute.py`` for each statement.
- Values: ``kinds.py`` tells them apart, ``typed_values.py`` builds them, and ``conversion.py`` converts and merges
  them. Many modules implement one part of Python, such as ``lists.py``, ``sets.py`` or ``iteration.py``.
- The environment: ``networks.py``, ``consumption.py``, ``timed_steps.py``, and ``normal_form.py`` for counters.
  ``timestamps.py`` moves the instants in messages.
- Growing numbers: ``number_uses.py`` finds those that can be saturated, and ``chosen_bounds.py`` bounds the others.
- Mistakes: ``checks.py`` finds them before execution, ``set_order.py`` and ``truth_tests.py`` during it.
- Instants: ``instant_uses.py`` refuses what zones cannot check, and ``provenance.py`` finds the clock of each.
  ``truncation.py`` rounds a reading down, and ``extremes.py`` compares the minimum or maximum of remaining times.
- Large models: ``pruning.py`` skips disabled instances, ``chosen_elements.py`` arguments that are not in their bag,
  ``known_bits.py`` set elements that never occur, and ``initial_candidates.py`` rejected initial values.
  ``size_limits.py`` stops a compilation that would take too long, and ``survey.py`` looks for mistakes without one.
"""
