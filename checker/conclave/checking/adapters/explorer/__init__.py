"""The engine ``explorer``: explicit-state model checking, with ``engines/search/`` and ``engines/liveness/``.

Start with ``engine.py``, which searches the states and decides the state properties. ``graph_analysis.py`` then
decides the temporal ones on the state graph. If compiling takes long, ``tiers.py`` lets the interpreter find the
states meanwhile. With durations, ``dropping.py`` starts a long search again without the messages that are ignored,
once ``obsolete_proof.py`` has found them. If durations have many ticks, ``zones/`` answers instead.
"""
