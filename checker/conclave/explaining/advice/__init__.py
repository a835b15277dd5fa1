"""Tries changes to a model whose property is violated or unknown, and reports those with which it holds.

Start with ``suggestion.py``. ``timing.py`` suggests changes to timeouts, ``settings.py`` a duration that avoids a
contest, and ``terms.py`` guesses ``term_of``. ``views.py`` reads the run for all of them.
``advise.py`` lists these functions, and has ``trials.py`` check the changed models.

Only ``conclave run`` and the function ``check`` ask for advice, so suites and grids do not pay for it.

Advice must hide no bug. It changes the model or a setting, and never proposes fewer faults, more fairness or urgency,
or a weaker claim: each of these also makes a wrong algorithm pass.
``tests/hints/test_advice.py`` follows each kind of advice to the letter.
"""
