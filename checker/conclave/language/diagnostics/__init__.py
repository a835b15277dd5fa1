"""What the author of a model is told, and at which place: mistakes and warnings.

A *mistake* makes a model invalid, and has a problem, a remedy and a position. Start with ``source_positions.py``, which
finds the author's line, and turns an exception of the author's code into a mistake. ``mistakes.py`` gathers several in
one message, and ``arity.py`` explains a function that has the wrong parameters. A remedy must work if it is followed
to the letter: ``remedies.py`` has the shared ones, and ``tests/loading/test_slips.py`` follows them.
``misspellings.py`` and ``import_draws.py`` find two kinds of mistake that models and actors share.

A *warning* is allowed only if the model is checked as it is written, and a comment at the call says why it is harmless;
if a part of the model would be dropped or get another meaning, raise ``ModelMistake``. Call ``warn`` (``warnings.py``)
with the bound model: from ``Model.__init__`` if the class and its parameters suffice, from
``semantics/compiler/checks.py`` if it takes the source of a method, and from ``hints/`` if it takes a
search. The smallest example is ``demote_to_warnings`` in the second, and ``semantics/frontend/constant_tests.py`` shows
where a mistake ends and a warning begins. ``names_in_user_code`` tells which names the author's methods mention, and
``member_position`` gives the line of a declaration. The ``kind`` of a warning is a short tag for ``--json``: reuse one
if it fits, and give it a constant in ``warnings.py`` only if other code tests for it.
"""
