"""Laws of verdicts: each test rewrites a model or a question, and says how the two answers must relate.

The laws use only ``conclave.check``, so they can be held against any release.

* ``test_spelling.py``: how a model is written changes nothing.
* ``test_behavior.py``: what does not help an algorithm does not help its verdicts.
* ``test_limits.py``: no ✓ depends on a tick, a bound or the length of a stall.
* ``test_questions.py``: different questions about one model have consistent answers.
* ``test_cases.py``: the right answers for the models in ``cases/``. Laws alone would allow two wrong answers.

``families.py`` generates elections, and ``subjects.py`` names them and the shipped ones. ``spelling.py`` and
``timing.py`` rewrite any of them. ``relations.py`` compares the answers, which ``question.py`` gets.

Each law names a few subjects for the default run, and takes all with ``--full``. If that finds a failure, add its name
to the few. An exception to a law is a stated limit with its reason, never the name of a model.
"""
