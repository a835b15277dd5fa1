"""Model checking of actors written in ordinary Python, and a runtime that serves the same classes on a network.

Start with ``actor.py``, the user's interface. ``local.py`` executes each step of a single actor once, and the rules in
``model.py`` look the results up in tables that grow during the search. ``audit.py`` tests for hidden state, and
``host.py`` runs an actor on a real network.
"""
