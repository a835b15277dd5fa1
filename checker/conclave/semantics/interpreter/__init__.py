"""The reference semantics: a model's own Python, executed on one state at a time.

Start with ``interpreter.py``. Every other back end is tested against it, and it replays every counterexample.

* What a step means: ``timed_steps.py`` adds the timing of timeouts, ``horizon.py`` the states in which a bound cuts
  off a step, and ``instrumented.py`` rewrites functions where the language differs from plain Python.
  ``loop_counts.py`` counts the iterations of ``while`` loops, and ``timer_guards.py``
  cuts a timeout off after its guards.
  ``clocked_steps.py`` adds durations, and ``partial_sends.py`` lets a crash cut a step short.
* ``Timer`` and ``Instant``: ``timer_waits.py`` divides a wait where a comparison changes, which ``readings.py`` finds.
  Its numbers derive from ``int_proxy.py``.
  ``inside_waits.py`` gives the states within a wait.
  ``endless_time.py`` shows that a lasso repeats although its clocks advance.
* Growing numbers: ``gaps.py`` defines their saturated form, and ``number_slots.py`` finds them in a state.
* Searches without the compiler: ``marks.py`` records what a step reads of its arguments. ``swarm.py`` and
  ``random_states.py`` make random runs, and ``waiting.py`` lets these pass many ticks in one step.
* Rules, actors or programs: ``subject.py`` defines ``SubjectInterface``, through which callers ask for what differs
  between them. The interfaces of this package are ``Traits`` and ``Rebinder`` (``rebinder.py``).
"""
