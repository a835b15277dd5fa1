"""How the questions of ``checking/plan.py`` are put to the engines.

Start with ``search.py``, which searches or samples a variant in time. ``follow_up.py`` derives its request from the
user's, ``log.py`` notes what it took, and ``unknown.py`` gives a reason and a remedy if it has no answer.
``runner.py`` owns the time and memory of a check, and runs its tasks (``task.py``). With its help,
``ahead.py`` lets an idle core answer ahead of its turn, and ``abandoning.py`` abandons a search for a cheaper one.
``cluster.py`` runs tasks on other machines, which get the request from ``sent_request.py``.
``search_sequence.py`` asks a list of stand-ins for the model what is still open.
``ledger.py`` receives each violation as soon as it is replayed, and keeps it however the check ends.
``extras.py`` adds hints and advice to a result, which they can never cost.
"""
