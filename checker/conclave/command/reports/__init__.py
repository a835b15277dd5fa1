"""Renders verdicts and traces as text, HTML, JSON and diagrams, independently of the engines.

Start with ``text.py`` for terminal output. ``flow.py`` extracts the sequence diagram that ``sequence/`` draws, and
``evidence.py`` embeds it in a page.
"""
