"""Laws of verdicts: each test rewrites a model or a question, and says how the two answers must relate.

* ``test_spelling.py``: how a model is written changes nothing.
* ``test_as_written.py``: idle code, names and the spelling of a default change nothing, and more faults hide nothing.
* ``test_behavior.py``: what does not help an algorithm does not help its verdicts.
* ``test_monitors.py``: an external process that only watches changes nothing.
* ``test_limits.py``: no wider limit refutes a ✓, and nothing within its printed scope refutes a ◐.
* ``test_finer_ticks.py``: a finer tick, or giving the limit that a ◐ names, changes no verdict and no list of runs.
* ``test_questions.py``: different questions about one model have consistent answers.
* ``test_links.py``: what happens to a message in transit has the same meaning in every form of a link.
* ``test_zones.py``: zones and ticks give the same answers.
* ``test_waits.py``: splitting a wait changes no verdict, no count of races, and no fact about a run.
* ``test_drift.py``: a time that nothing reads refutes no proof, and ``diff`` sees whatever changes the line "covered".
* ``test_endings.py``: a check that is ended at any point keeps the violations that it has found.

Laws alone would allow two wrong answers, so the other files know the right ones:

* ``test_cases.py``, ``test_ties.py`` and ``test_parties.py``: models that invite a wrong verdict.
* ``test_cases.py``, ``test_long_faults.py``, ``test_backlogs.py``, ``test_special_states.py`` and
  ``test_bounded_actors.py``: ``wider=K`` finds a bug beyond a limit. The model's numbers give K.
* ``test_widening.py``: a check finds such a bug unasked, and its run replays.
* ``test_single_limits.py``: no kind of limit is forgotten if it is the only one.
* ``test_far_bugs.py``: a bug beyond all widening gets no ✓.

``families.py`` generates elections, and ``subjects.py`` names them, the shipped ones, and those in ``cases/``.
``assembled.py`` generates elections with several networks, inheritance, defaults and faults of their own.
``spelling.py``, ``timing.py`` and ``widening.py`` rewrite any of them. ``relations.py`` compares the answers, which
``question.py`` gets. A check has either no time to widen its limits unasked, or enough for every stage.

Each law names a few subjects for the default run, and takes all with ``--full``. If that finds a failure, add its name
to the few. An exception to a law is a stated limit with its reason, never the name of a model.
"""
