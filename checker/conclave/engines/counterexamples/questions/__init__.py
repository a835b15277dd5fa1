"""Answers a user's questions about a run, as a debugger would. The facts come from the recordings of ``slicing``.

``question.py`` reads the text of ``--why``. Start with ``answering.py``, which hands a question about a value to
``values.py``, and one about a rule or a step to ``rules.py``. Both list the author's lines with ``listing.py``.
Nothing is ranked here, and no answer names a cause.
"""
