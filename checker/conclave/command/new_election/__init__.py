"""The templates of ``conclave new``: a model, its suite and its test, and a folder for each other language."""
