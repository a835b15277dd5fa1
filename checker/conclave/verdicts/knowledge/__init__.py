"""What the steps of a node use that no real node can know. Each such access is an assumption of every *holds*.

``owners.py`` says which cells belong to which node, ``findings.py`` holds the compiler's logs against that, and
``assumptions.py`` puts the findings into words. ``observers.py`` adds logs for ``is_leader`` and its kin.
``reachable_parties.py`` names the external processes that the faults of links spare.
"""
