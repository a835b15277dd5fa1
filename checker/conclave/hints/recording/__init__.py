"""Records what the author's code does in one step: the conditions that it tests, the values that it reads, its effects.

Start with ``events.py``, which says what a recording holds. ``recorder.py`` executes the step with the calls that
``rewriting.py`` has put into the author's code, and ``observer.py`` receives these calls.
``cells.py`` finds and names the parts of a state, and ``control_flow.py`` knows what a condition skips.
"""
