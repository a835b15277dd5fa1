"""Writes each command that Conclave prints. Users paste them, and an unquoted ``old.py -> new.py`` empties a file."""

import shlex
from collections.abc import Mapping
from pathlib import Path


def command_line(*arguments: str | Path | Mapping[str, object], program: str = "conclave") -> str:
    """Return a line from which a shell gives ``program`` these arguments. A mapping stands for its ``name=value``."""
    words = [program]
    for argument in arguments:
        if isinstance(argument, Mapping):
            words += (f"{name}={value}" for name, value in argument.items())
        elif isinstance(argument, Path) and str(argument).startswith("-"):  # a Path drops the ./ that the user typed
            words.append(f"./{argument}")
        else:
            words.append(str(argument))
    return shlex.join(words)
