"""The scopes in which a check answers the user's question, from easy to hard. ``sequence.py`` lists them.

Each scope is a whole check (``plan.py``) of a model with other limits, so its verdicts are true of the scope that they
name. A run counts in any scope once it is one of the user's model.

* The easier scopes come before the user's (``easier.py``). A link that stays silent follows (``silent_link.py``).
* Random runs try the user's own scope (``random_runs.py``).
* So does a search that ends at the first leader, and answers only *termination* (``until_goal.py``).
* Folded links cover a stall of any length (``folded_links.py``).
* The harder ones follow if a ◐ remains: a stall of any length (``any_stall.py``), wider limits (``wider_limits.py``),
  and a link that stays silent (``refuting/timed/silent_link.py``).

All but the harder ones are the rows of ``agenda/table.py``, and yield the reports of ``report.py``.
"""
