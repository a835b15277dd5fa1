"""The questions that follow the user's, one in each file. Start with ``plan.py``, which has their order.

A question takes a ``Check``, searches variants of its model with ``questions/search.py``, and yields evidence. It
changes no verdict: ``verdicts/decision.py`` does. To add one, give it a file here and a line in ``plan_of``. If it
leaves a limit, ``verdicts/cutoffs.py`` has to list that.

``changing_leaders.py`` comes last, after the wider scopes of ``scopes/``.
``initial_goals.py`` is asked even if the plan has not ended, by ``run_engine.py``.
"""
