"""Confirms and chooses the run that an engine has found. ``explaining/why/`` explains it.

Start with ``confirm.py``, which checks a lasso, a bad prefix or a dead end with the reference interpreter.
``minimization.py`` chooses the simplest of the shortest runs to a bad state.
``wording.py`` says in one sentence how a run violates a formula. No proof trusts it.
"""
