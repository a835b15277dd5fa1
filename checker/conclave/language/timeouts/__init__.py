"""``@timeout``: steps that wait for a duration, or for the rest of the model.

``decorator.py`` marks a method, ``budget.py`` gives its class the parameter ``early_timeouts``, and ``expansion.py``
binds the method as one rule for each way to expire. ``settling.py`` adapts the model's temporal properties.

A bound model has one ``Timing`` (``timing.py``), which all other code asks. Start there.

* A model with ``after=`` gets more parameters (``parameters.py``) and a clock, whose parts are in ``clock.py``.
  ``clock_binding.py`` builds it from ``durations.py`` and ``resolution.py``, and ``restart.py`` has ``restart_timer``.
  ``drawn_durations.py`` finds a use of Python's ``random`` in a duration.
  ``semantics/interpreter/clocked_steps.py`` computes the runs that the manual defines in "Timed runs".
* In any other model, timeouts wait for a halt: see ``semantics/interpreter/timed_steps.py``.

The compiler has a file of the same name for each of the two.

``rates.py`` declares ``drift_rate``. ``stretching.py`` applies it to durations, and ``timer_clocks.py`` to a ``Timer``.
``suspend_parameters.py`` declares ``suspends``, which stops the timers of a node.
``open_clock.py`` builds the clock of a copy whose parameters have ranges, which ``open_ranges.py`` checks.
"""
