"""A minimal SMT-LIB 2 lexer that splits scripts into commands, and helpers that format symbols and terms."""

import re
from collections.abc import Iterator

import z3

from conclave.engines.smt.numbers import Term

_TOKEN = re.compile(r"""\s+|;[^\n]*|\|[^|]*\||"[^"]*"|\||"|\(|\)|[^\s;|"()]+""")
_SHARED = re.compile(r"(?<=[( ])[$?]x\d+(?=[ )])")


class NotSmtLib(Exception):
    """A text is not a valid SMT-LIB script. The message gives the reason."""


def _tokens(text: str) -> Iterator[tuple[int, str]]:
    """Yield the position and text of each token, without whitespace and comments."""
    for match in _TOKEN.finditer(text):
        if match[0] in ("|", '"'):
            raise NotSmtLib(f"{match[0]} is never closed")
        if not match[0].isspace() and not match[0].startswith(";"):
            yield match.start(), match[0]


def tokenize(command: str) -> list[str]:
    return [token for _, token in _tokens(command)]


def commands(text: str) -> Iterator[tuple[str, str]]:
    """Yield the keyword and the full text of each command. May raise ``NotSmtLib``."""
    depth = 0
    start = 0
    for position, token in _tokens(text):
        if depth == 0:
            if token == ")":
                raise NotSmtLib(") without (")
            if token != "(":
                raise NotSmtLib(f"{token} stands outside of any command")
            start = position
        depth += (token == "(") - (token == ")")

        if depth == 0:
            command = text[start : position + 1]
            keyword = re.match(r"\(\s*([^\s()|;\"]+)", command)
            if keyword is None:
                raise NotSmtLib(f"a command without a name: {command[:20]}")
            yield keyword[1], command
    if depth:
        raise NotSmtLib("( is never closed")


def defined_name(command: str) -> str:
    """Return the name that a ``define-fun`` defines, without bars."""
    match = re.match(r"\(\s*define-fun\s+(\|[^|]*\||[^\s()|;\"]+)", command)
    if match is None:
        raise NotSmtLib(f"a definition without a name: {command[:30]}")
    return match.group(1).strip("|")


def symbol(name: str) -> str:
    """Format ``name`` as a symbol, quoted with bars if necessary."""
    if re.fullmatch(r"[A-Za-z_][A-Za-z0-9_.-]*", name):
        return name
    return "|" + name.replace("|", "/").replace("\\", "/") + "|"


def sort_of(term: Term) -> str:
    return str(term.sort().sexpr())


def format_term(formula: Term) -> str:
    """Format a large formula. This is thirty times faster than ``sexpr``, which pretty-prints."""
    script = z3.Z3_benchmark_to_smtlib_string(formula.ctx.ref(), "", "", "", "", 0, None, formula.as_ast())
    asserted = str(script).partition("\n(assert")[2].rpartition("(check-sat)")[0].strip()
    names: dict[str, str] = {}  # Z3's names for shared terms depend on its history
    text = _SHARED.sub(lambda match: names.setdefault(match[0], f"a!{len(names)}"), asserted.removesuffix(")"))
    return text or "true"  # Z3 omits the assertion of "true"
