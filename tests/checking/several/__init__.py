"""Tests of ``checking/several/``."""
