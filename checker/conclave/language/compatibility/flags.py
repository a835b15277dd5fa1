"""The names that the built-in classes have gained since the first release.

The class that gained them binds each entry to a flag, as in ``__has_hangs__ = flags.HANGS``. That tells the addition
its owner, and gives the owner's methods a constant to test: it is False in a subclass that has taken one of the names.
"""

from conclave.language.compatibility.additions import added

# language/model.py
CHECK_ENVIRONMENT = added("check_environment")

# language/faults/crashes.py
PARTIAL_SENDS = added("partial_sends")

# language/faults/clocks.py
HANGS = added("hangs", "hung", "hangs_left", "is_hung", "hang", "stop_hanging", keyword="may_hang")
DRIFTED = added("drifted")
NOW = added("now", is_overridable=False)
MONOTONIC = added("monotonic", is_overridable=False)

# language/partitions.py
CUT_LINKS = added("cut_links", "cut_for_good", "cut_links_left", "cut_link")
HAS_LINK = added("has_link")
PARTY_CUTS = added("party_cuts")

# language/election.py
CAN_HEAR = added("can_hear", is_observer=True)
TAKES_TURNS = added("takes_turns", is_observer=True)
HAS_ENDED = added("has_ended", is_observer=True)

# language/coordination.py
POSITIONS = added("positions")
NEWEST = added("newest")
DELETE_AT = added("delete_at")

# systems/programs/links.py
TCP_TIMEOUT = added("tcp_timeout", is_overridable=False)

# systems/programs/model.py
HASH_SEEDS = added("hash_seeds", is_overridable=False)
RANDOM_OPTIONS = added("random_options", is_overridable=False)
SKEW = added("skew", is_overridable=False)
MACHINES = added("machines", is_overridable=False)
SIGTERMS = added("sigterms", "sigterm", is_overridable=False)
PREEMPTIONS = added("preemptions", "preemption", "preempting", is_overridable=False)
