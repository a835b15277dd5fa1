"""The scopes in which a check answers the user's question, from easy to hard. ``sequence.py`` lists them.

Each scope is a whole check (``plan.py``) of a model with other limits, so its verdicts are true of the scope that they
name. A run counts in any scope once it is one of the user's model.

* The easier scopes come before the user's. ``easier.py`` asks them beside a long search, and ends that search once
  their answers are enough. ``answers.py`` says what these answers mean for the user's question.
* The harder ones follow if a ◐ remains: a stall of any length (``any_stall.py``), wider limits (``wider_limits.py``),
  and a link that stays silent (``silent_link.py``).
"""
