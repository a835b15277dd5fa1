"""Benchmarks that compare Conclave with other checkers and measure its parts. Start with ``__main__.py``."""
