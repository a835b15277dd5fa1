"""The interactive state explorer of ``conclave explore``, served on localhost.

Start with ``session.py``, which handles the page's requests, and takes the steps with ``simulator.py``. ``server.py``
is the HTTP layer. In the browser, ``live.js`` is the page, and ``server.js`` sends its requests; ``standalone/``
answers the same requests without a server.
"""
