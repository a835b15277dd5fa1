"""Explains a ``SyntaxError`` in a user's file, above all one that comes from pasting text out of the manual."""

import linecache
import re

from conclave.base.errors import ModelMistake, Position

_INDENT = 4

_PASTED = {
    r"\+ {3,}\S": "delete the + of the diff, and keep the spaces after it",
    r"- {3,}\S": "delete this line: a diff marks with - what it removes",
    r"```": "delete this line: it only marks code in Markdown",
    r"\$ |conclave \w": "delete this line, and type the command in a terminal, without the $",
}
"""Beginnings of lines that are not Python. Python may notice one of them only in a later line."""

_BY_LINE = {
    r"\s*(when|within) .*:\s*(#|$)": "write the condition in parentheses, without a colon: when(...) or within(...)",
    r"\s*(when|within)\(.*\):\s*(#|$)": "delete the colon, and do not indent the lines after it",
}

_BY_MESSAGE = {
    "Maybe you meant '=='|perhaps you meant \"==\"": "write == to compare",
    "null bytes|can't decode|Non-UTF-8|encoding declaration": "save the file as UTF-8",
    "tabs and spaces": f"replace each tab by spaces, {_INDENT} for each level",
    r"U\+00A0": "replace each no-break space by a plain space",
    r"U\+201[89CD]": 'write straight quotes: "',
    "expected ':'": "end the line with a colon, and indent its block; a guard is written when(...)",
}


def syntax_mistake(error: SyntaxError, file: str) -> ModelMistake:
    """Return the mistake for an error in loading ``file``, which may be in a file that it imports."""
    file = error.filename or file
    number = error.lineno or 1
    linecache.checkcache(file)
    lines = linecache.getlines(file)[:number]
    for k, line in enumerate(lines, 1):
        for pattern, remedy in _PASTED.items():
            if k >= number - 1 and re.match(pattern, line):
                return ModelMistake("this line is not Python", remedy, Position(file, k, 1))

    problem = f"Python cannot read this: {error.msg}"
    remedies = [remedy for pattern, remedy in _BY_LINE.items() if re.match(pattern, "".join(lines[-1:]))]
    remedies += [remedy for pattern, remedy in _BY_MESSAGE.items() if re.search(pattern, error.msg)]
    if isinstance(error, IndentationError):  # if the first line of a block is wrong, Python blames the second
        remedies.append(f"indent all lines of this block {_INDENT} spaces more than the line with its colon")
    remedies.append("fix the syntax")
    return ModelMistake(problem, remedies[0], Position(file, number, error.offset or 1))
