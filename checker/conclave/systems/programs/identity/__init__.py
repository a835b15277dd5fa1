"""Identifies the state of a waiting process, so that the search recognizes it when it comes again."""
