"""Exports a model as one HTML file that explores it in the browser, without Python or a server.

Start with ``standalone_page.py``. ``javascript.py`` compiles steps and properties, and ``model_data.py`` adds the types
and texts. In the browser, ``answers.js`` takes the place of ``live/session.py``: it searches with ``search.js``,
decodes states with ``values.js``, and draws with ``diagram.js``. These scripts repeat logic that is also written in
Python, since runs that are built in the browser never reach it; a change to one side needs the other.
"""
