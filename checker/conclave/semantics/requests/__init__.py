"""What an engine is asked, and within which resources.

Start with ``request.py``: a ``Request`` holds a model, the properties to check, and the limits.

* ``property_selection.py`` turns the names that a user gives into properties, and says why others are left out.
* ``questions.py`` says which timing the parameters of a model stand for.
* ``memory_limit.py`` and ``simulation_options.py`` have further limits and options.
* A running search reports to its caller with ``progress.py``, and estimates its final size with ``forecast.py``.
* ``checker.py`` is the interface of a subject (see ``interpreter/subject.py``) through which a request reaches an
  engine.
"""
