"""Writes each command that Conclave prints. Users paste them, and an unquoted ``old.py -> new.py`` empties a file."""

import os
import shlex
from collections.abc import Mapping
from pathlib import Path


def command_line(*arguments: str | Path | Mapping[str, object], program: str = "conclave") -> str:
    """Return a line from which a shell gives ``program`` these arguments. A mapping stands for its ``name=value``."""
    words = [program]
    for argument in arguments:
        if isinstance(argument, Mapping):
            words += (f"{name}={value}" for name, value in argument.items())
        elif _is_like_option(argument, is_subject=words[:-1] == ["conclave"]):
            words.append(f"./{argument}")
        else:
            words.append(str(argument))
    return " ".join(map(_quoted, words))


def _is_like_option(argument: str | Path, is_subject: bool) -> bool:
    """A ``Path`` drops the ./ that the user typed. A text after the subcommand is a file, or else a long option."""
    text = str(argument)
    return text.startswith("-") and (isinstance(argument, Path) or (is_subject and not text.startswith("--")))


def _quoted(word: str) -> str:
    """A control character would act on the terminal, or break the line, so it is written as its bytes."""
    if word.isprintable():
        return shlex.quote(word)
    return f"$'{''.join(map(_escaped, word))}'"


def _escaped(character: str) -> str:
    is_plain = character.isprintable() and character not in "'\\!"
    return character if is_plain else "".join(f"\\{byte:03o}" for byte in os.fsencode(character))
