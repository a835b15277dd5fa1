"""The properties that the lemmas and measures of a termination argument are for."""

ENDS = ("termination", "agreement", "no stuck state")
"""The properties that follow from the termination argument of an election."""

ENDS_AFTER_CRASHES = (*ENDS, "no dead leader", "recovery")
"""The same if the argument covers crashes."""
