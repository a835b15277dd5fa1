"""Runs of a model, step by step, as its own Python executed them. All reports read these.

Start with ``trace.py``, the data, and ``replay.py``, which turns the steps that an engine reports into a trace by
executing them in the interpreter.

* What a run shows: ``step_properties.py`` (step properties and refinements), and ``starved_timeouts.py`` and
  ``random_loops.py`` (loops that refute nothing).
* The same run in other terms: ``absolute_counters.py``, ``widened_model.py``, ``executed_lines.py`` (lines of source),
  and ``timeline.py`` (a run of programs, in seconds).
* Words that all reports share: ``trace_text.py``, ``step_wording.py`` and ``shown_variables.py``.
  ``variable_choice.py`` has what the reader wants to see.
* The interfaces of a subject (see ``interpreter/subject.py``) that concern runs: ``replayer.py``, ``author_code.py``,
  ``state_wording.py`` and ``narrator.py``.
"""
