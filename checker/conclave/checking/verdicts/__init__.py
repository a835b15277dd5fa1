"""Turns the raw results of searches and provers into verdicts, whose counterexamples the interpreter has replayed.

Start with ``states.py`` (state properties), then read ``temporal.py`` (LTL and CTL). ``horizon.py`` withholds a
*holds* that is due only to a bound, and ``unknown.py`` gives each *unknown* a reason and a remedy.
``endless_ties.py`` and ``forced_ties.py`` withhold one that is due only to the assumption that ties stop.
``simplification.py`` prepares counterexamples for display, ``certificates.py`` writes proofs to files, and
``credits.py`` names the engines that have decided. ``excused_recovery.py`` finds a vacuous recovery.
"""
