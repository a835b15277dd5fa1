"""Data stores that programs use as parties."""
