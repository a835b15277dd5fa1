"""Imports the code of programs onto the virtual machine, apart from the checker's own modules."""
