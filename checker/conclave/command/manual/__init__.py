"""The manual in ``docs/``, as ``conclave help`` reads it.

Start with ``topics.py``, which decides what a word opens. ``pages.py`` cuts the manual into pages and sections, and
``definitions.py`` finds the paragraph that defines a word. ``names.py`` makes the entry of each public name from its
docstring, in the form that ``docstrings.py`` describes. ``gallery.py`` writes the text about a shipped model.
``json_keys.py`` reads ``output.schema.json``, in which each key of ``--json`` needs a line.

To define a word, put it in bold in one paragraph, list item or table row of the manual. A word or mark that the output
prints needs an entry in ``glossary.md``.
"""
