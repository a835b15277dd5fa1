"""Keeps users' models working when a class that they derive from gains a name.

A subclass may have used that name for something else. It must keep its meaning, although Python would make it an
override. No part of this package has an effect on a model without such a clash, except as noted for lemmas.

``additions``
    For every subclass. It decides whether the subclass overrides a new name or has its own, withdraws the addition in
    the second case, and warns if that may be a surprise. It also withdraws the lemmas of a shipped model that depend on
    a method which the subclass has redefined incompatibly.
``flags``
    For subclasses of the built-in classes, such as ``Election``. It lists the names that these have gained. Their older
    methods test a flag, such as ``__has_hangs__``, before they use one.
``shipped_additions``
    For subclasses of shipped models, such as ``Raft``. People read and copy these models, so their text has no flags:
    this module inserts the tests when a subclass needs them.
``former_names``
    For models that lose their store by a fault of their own. It makes that fault's parameter and ``party_cuts`` one.

``stored_sizes`` is for files: it translates the keys under which checkpoints and certificates name a variant.
``conclave.language.additions`` is for copies of shipped models that import ``added`` from there.
``docs/compatibility.md`` states the promise, and ``tests/released/`` tests it.
"""
