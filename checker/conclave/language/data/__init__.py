"""The types of a model's values: their declarations, their finite sets of values, and the views that rules use.

A type has three forms. Start with ``types.py``.

* ``domains.py`` has the *declarations*, such as ``Range(n)``, whose bounds may depend on parameters
  (``expressions.py``). ``weighted.py`` adds the declaration of a random choice with a distribution.
* ``types.py`` has the *concrete types* that they resolve to. Each splits its values into *leaves*, and engines see only
  those. ``data_types.py`` adds Python's records and unions, and ``ever_sent.py`` the type of a monotonic link.
* ``values.py`` has the *views*, through which rules change immutable values as if they were lists, sets and objects.

Every type of a bound model is finite. ``sizes.py`` has the capacities that an author leaves open, ``counters.py`` the
numbers that grow forever, and ``lifted_bounds.py`` the room for runs beyond a model's bounds. ``loop_sizes.py`` has
the sizes of ``while`` loops, and ``initial_values.py`` evaluates ``initial=``. ``variant.py`` copies a model with
other parameters, other sizes or another meaning.

To add a type, derive it from ``Type`` as ``LiteralType`` in ``data_types.py`` does, and declare it in ``domains.py``.
If rules change its values in place, it also needs a view.
"""
