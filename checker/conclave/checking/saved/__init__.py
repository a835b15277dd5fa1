"""Counterexamples in files, and their replay in a model or a program that may have changed."""
