"""Renders verdicts and traces as text, HTML, JSON and diagrams. It reads results, whichever engine made them.

* Text: start with ``text.py``, which lists the steps of a trace. ``initial_state.py`` chooses the variables
  before the first step, and ``value_columns.py`` adds the values of expressions.
* *Why*, with the deciding lines: ``why_text.py``, and ``why_markup.py`` with ``excerpts.py`` for pages.
* ``answer_markup.py`` packs the answers of ``--why`` into a report, and ``answers.js`` shows one after a click.
* A run in the terminal: ``short_list.py`` and ``sequence/text.py`` share ``margin.py`` for the time, ``folding.py``,
  ``step_words.py`` for faults, and ``run_remarks.py``.
* Diagrams: ``flow.py`` extracts what ``sequence/`` draws. Programs have a ``timeline/`` instead, and ``graphs/`` draws
  whole state graphs.
* ``run_picture.py`` adds a title to a diagram. ``curves.py`` draws the lines of charts.
* Pages: ``run_page.py`` is the report, ``evidence.py`` its section for one verdict, and ``page.py`` the skeleton. All
  HTML and SVG is built with ``markup.py``, which escapes it. ``player.js`` steps through a trace.
  ``run_head.py`` begins the report with the main verdicts.
* The explorer: ``live/`` is the page on which one walks through a model, and ``standalone/`` is the same page with the
  model in it, as JavaScript. Reports embed that, too.

To add an output format, write a module in ``outputs/`` that defines ``OUTPUT``, an ``OutputFormat`` of ``output.py``.
``conclave run`` and ``conclave check`` offer its option by themselves.
"""
