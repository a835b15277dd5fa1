"""The settings of a model's durations for which a property holds, as a formula (``conclave settings``).

A *setting* gives each open parameter a rational value in the user's unit, and the *box* consists of their ranges.
A *form* is linear in the parameters, and a *face* says that a form is positive, or not negative (``polytope.py``).

A search at one setting decides a whole polytope (``oracle.py``). A run refutes all settings that allow its path.
A proof covers a *tile*: the settings for which its zones remain inductive.
"""
