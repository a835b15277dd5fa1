"""The interactive state explorer of ``conclave explore``, served on localhost.

Start with ``session.py``, which handles the page's requests; ``server.py`` is the HTTP layer.
"""
