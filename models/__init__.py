"""The shipped models of election algorithms, one per file. They use the language and ``specs/``, and no engine.

Each module's docstring gives the source, the assumptions and the properties. Start with ``plain/``, which has the
five classic algorithms without options. ``mistakes/`` has variants with the bugs of real systems. ``beginnings.py``,
``identities.py`` and ``successors.py`` are mixins that several models share.

To add a model, put a file here; ``conclave list`` finds it, and shows the first paragraph of its class docstring. Its
expected results are a suite in ``specs/``, and a long proof for every n goes into ``specs/proofs/``.

``conclave help MODEL`` and the gallery show the docstrings of the module and of the class, so write them for a reader
who sees no code. The class has, or inherits, one paragraph that begins with "Leaves out:". Each parameter has a
description, and a duration has the class's ``time_unit``, or a description that says "ticks". A checkpoint identifies
a model by its code, which includes these descriptions but no docstring.

If a step reads other nodes or links, ``__assumes__`` says what that means, and names the methods that do it. An
entry with "" in place of methods is printed with every proof: it names what the model leaves out of the real system.
A key is a pair: a few plain words, which a result prints, and the explanation for ``--verbose``.

If the source of a real system does not bound a delay, the delay is a parameter, and no text gives a value that covers
it. Its entry in ``__assumes__`` has ``{parameter}`` in both texts, and a proof prints the value. If a longer delay can
give two leaders, list it in ``__unsafe_delays__``, too: the verdict on uniqueness then names it. If a test has measured
it in the real system, make it an ``UnboundedDelay``, which has no default, and ask for it in ``check_parameters``. The
parameter is the longest delay, so the model must also allow each shorter one. If that takes a rule, return its name
from ``__switched_off__`` while the delay is 0: a rule that is never enabled would fail recorded suites. Never switch
off a timeout, whose timer would stop the time.

Users derive from these models, so their names are public. If you add a name to one, list it in ``CHANGELOG.md``: a
subclass that has that name already overrides it, or is refused.
"""
