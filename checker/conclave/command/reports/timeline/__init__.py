"""Shows the timeline of a run of programs: as text, as a sequence diagram, and on a page with the source.

``systems/programs/timeline/`` makes the ``Timeline`` with all its words, so this package only arranges it. Start with
``text.py``. ``diagram.py`` gives each process a lane, and ``page.py`` and ``timeline.js`` put the source beside it.
"""
