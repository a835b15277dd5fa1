"""What users call and see: the command ``conclave``, the Python interface and the plugin for pytest.

Start with ``main.py``, which dispatches to one module per subcommand. Each has ``add_to``, which adds its parser, and
``run``, which returns the exit status; ``run.py`` is typical. Imports are local to functions, to keep start-up fast.
``dataclass_cache.py`` shortens it further.

* ``show.py`` and the modules named after it format results for the terminal, and ``as_json.py`` for ``--json``.
  ``show_head.py`` passes the same words on to the head of a report.
* ``run_grid.py`` checks ranges and several models, and ``grid_remarks.py`` has the lines below their table.
* ``verdict_meanings.py`` has the words of a verdict's line, and ``next_step.py`` the command that ends a result.
* ``reports/`` has all other views of a result: diagrams, pages, and files for other tools.
* ``manual/`` finds what ``conclave help`` shows.
* ``watch.py`` repeats a command when a file is saved, and ``forked_command.py`` starts each repetition.
* ``api.py`` is the Python interface, with the classes of its annotations in ``api_types.py``.
  ``public_names.py`` lists what ``import conclave`` offers.
* ``new_election/`` has the files that ``conclave new`` writes, and ``new_executable.py`` writes those in other
  languages. ``new_copy.py`` has the text for ``--from``.
"""
