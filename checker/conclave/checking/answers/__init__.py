"""Turns the raw results of a search into the engine's answer, whose counterexamples the interpreter has replayed.

Start with ``states.py`` (state properties), then read ``temporal.py`` (LTL and CTL). ``horizon.py`` withholds a
*holds* that is due only to a bound, and ``endless_ties.py`` one that is due only to the assumption that ties stop.
``goal_walks.py`` asks whether a goal that the horizon hides is reachable beyond it.
``excused_recovery.py`` and ``trivial_models.py`` find vacuous proofs, and ``failover.py`` the time without a leader.
``certificates.py`` writes proofs to files, and ``credits.py`` names the engines that have decided.
``fair_choices.py`` finds the proofs that need each value of a parameter to be fair.
"""
