"""Exports a model as one HTML file that explores it in the browser, without Python or a server.

Start with ``standalone_page.py``. ``javascript.py`` compiles steps and properties, and the ``.js`` files search and
draw.
"""
