"""A minimal SMT-LIB 2 lexer that splits scripts into commands, and helpers that format symbols and terms."""

from __future__ import annotations

import re
from collections.abc import Iterator

import z3

from conclave.smt.numbers import Term

_TOKEN = re.compile(r"""\s+|;[^\n]*|\||"|\(|\)|[^\s;|"()]+""")
_SHARED = re.compile(r"(?<=[( ])[$?]x\d+(?=[ )])")


class NotSmtLib(Exception):
    """A text is not a valid SMT-LIB script. The message gives the reason."""


def commands(text: str) -> Iterator[tuple[str, str]]:
    """Yield the keyword and the full text of each command. May raise ``NotSmtLib``."""
    position = depth = start = 0
    while position < len(text):
        match = _TOKEN.match(text, position)
        if match is None:
            raise NotSmtLib(f"cannot read {text[position : position + 20]!r}")
        token = match.group()
        end = match.end()
        if depth == 0 and token != "(" and token != ")" and not token.isspace() and not token.startswith(";"):
            raise NotSmtLib(f"{token} stands outside of any command")
        if token in ("|", '"'):
            close = text.find(token, end)
            if close < 0:
                raise NotSmtLib(f"{token} is never closed")
            end = close + 1
        elif token == "(":
            if depth == 0:
                start = position
            depth += 1
        elif token == ")":
            depth -= 1
            if depth < 0:
                raise NotSmtLib(") without (")
            if depth == 0:
                command = text[start:end]
                yield _keyword(command), command
        position = end
    if depth:
        raise NotSmtLib("( is never closed")


def tokenize(command: str) -> list[str]:
    """Split a command into tokens, dropping whitespace and comments outside of quoted symbols and strings."""
    tokens, position = [], 0
    while position < len(command):
        match = _TOKEN.match(command, position)
        if match is None:
            raise NotSmtLib(f"cannot read {command[position : position + 20]!r}")
        token, position = match.group(), match.end()
        if token in ("|", '"'):
            close = command.find(token, position)
            if close < 0:
                raise NotSmtLib(f"{token} is never closed")
            token, position = token + command[position : close + 1], close + 1
        if not token.isspace() and not token.startswith(";"):
            tokens.append(token)
    return tokens


def _keyword(command: str) -> str:
    match = re.match(r"\(\s*([^\s()|;\"]+)", command)
    if match is None:
        raise NotSmtLib(f"a command without a name: {command[:20]}")
    return match.group(1)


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
