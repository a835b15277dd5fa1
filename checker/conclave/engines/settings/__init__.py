"""The settings of a model's durations for which a property holds, as a formula (``conclave settings``).

A *setting* gives each open parameter a rational value in the user's unit, and the *box* consists of their ranges.
A *form* is linear in the parameters, and a *face* says that a form is positive, or not negative (``polytope.py``).
If the model reads a ``Timer`` or a clock, time is discrete, and only whole settings exist (``lattice.py``).

A search at one setting decides a whole polytope (``oracle.py``). A run refutes all settings that allow its path.
A proof covers a *tile*: the settings for which its zones remain inductive.

Start with ``cover.py``. The work has four stages:

1. ``parametric.py`` compiles the model once, with forms in place of durations.
2. ``cover.py`` chooses undecided settings until runs and tiles cover the box. It cannot bisect, since safety need not
   be monotonic. ``zone_oracle.py`` decides each setting with the kernels, and ``paths.py`` finds the settings of a run.
3. ``summary.py`` reads a short condition from the cover (``formula.py``), which Z3 confirms (``confirmation.py``).
   An unfinished cover yields only conditions that lie within its tiles, or within its runs.
4. ``failover.py`` covers the safe settings again, with a limit on the time without a leader as one more parameter.

For the output, ``notation.py`` writes formulas, ``samples.py`` finds round settings, and ``shares.py`` estimates
volumes. ``checking/settings/`` asks the question, replays the runs, and checks the borders with the ordinary search.
"""
