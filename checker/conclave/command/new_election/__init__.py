"""The templates of ``conclave new``: a model, its suite and its test."""
