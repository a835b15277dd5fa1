"""What each stand-in lets pass, compared with a search in plain Python.

A counterexample is replayed, but nothing in a check notices a run that a stand-in has lost. So each generated model
gets the properties that the reference only just refutes, and none of them may get a ✓ or a ◐.

The reference imports nothing of Conclave: ``runs.py`` has the runs of a model, by the event queue of
``tests/durations/``; ``formulas.py`` decides properties in them; and ``races.py`` counts their races.
``models.py`` generates models, ``questions.py`` chooses their properties, and ``comparing.py`` judges the verdicts.
"""
