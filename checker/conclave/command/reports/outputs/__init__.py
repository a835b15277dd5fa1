"""The output formats, one per module. Each defines ``OUTPUT``; ``reports/output.py`` has the interface and finds them.

A format that writes a file needs a ``FileKind`` (``base/outputs.py``), by which its files are recognized.

``picture.py`` is the smallest example. ``page.py`` writes the HTML report and ``itf.py`` a trace for other tools;
``junit.py``, ``summary.py`` and ``annotations.py`` report a suite to continuous integration.
"""
