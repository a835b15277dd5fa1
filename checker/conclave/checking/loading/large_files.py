"""Compiles a large file, such as a model with a generated table, so that ``--seconds`` and Ctrl-C can stop that.

Python's parser cannot be interrupted, so it runs in another process. Whatever reads the source later asks
``linecache``, which gets a text without the contents of the large tables.
"""

import ast
import linecache
import marshal
import os
from functools import partial
from importlib.util import decode_source
from pathlib import Path
from types import CodeType

from conclave.base.channel import Channel
from conclave.base.worker import Worker

_MIN_TABLE_BYTES = 2000

_TABLES = (ast.List, ast.Tuple, ast.Set, ast.Dict)


def compile_large_file(path: str) -> CodeType | None:
    """Return None if the caller has to compile the file itself, and so learns what is wrong with it."""
    try:
        status = os.stat(path)
        with Worker("Python's parser", partial(_send_compiled, path), is_quiet=False) as worker:
            compiled = worker.receive()
    except OSError:
        return None
    if compiled is None:
        return None

    code, text = compiled
    lines = [f"{line}\n" for line in text.removesuffix("\n").split("\n")]
    linecache.cache[path] = (status.st_size, status.st_mtime, lines, path)
    loaded: CodeType = marshal.loads(code)
    return loaded


def _send_compiled(path: str, channel: Channel) -> None:
    try:
        source = Path(path).read_bytes()
        code = compile(source, path, "exec", dont_inherit=True)
        compiled = marshal.dumps(code), without_tables(decode_source(source))
    except (OSError, SyntaxError, ValueError, RecursionError, MemoryError):
        compiled = None
    channel.send(compiled)


def without_tables(text: str) -> str:
    """Empty the large lists, tuples, sets and dicts that modules and classes assign. All else keeps its position."""
    lines = text.encode().split(b"\n")  # columns count bytes
    statements = list(ast.parse(text).body)
    for statement in statements:  # grows during the loop
        if isinstance(statement, ast.ClassDef):
            statements += statement.body
        elif isinstance(statement, ast.Assign | ast.AnnAssign) and isinstance(statement.value, _TABLES):
            _empty(lines, statement.value)
    return b"\n".join(lines).decode()


def _empty(lines: list[bytes], table: ast.expr) -> None:
    assert table.end_lineno is not None and table.end_col_offset is not None
    first = table.lineno - 1
    last = table.end_lineno - 1
    before = lines[first][: table.col_offset]
    after = lines[last][table.end_col_offset :]
    content = b"\n".join(lines[first : last + 1])
    size = len(content) - len(before) - len(after)
    if size < _MIN_TABLE_BYTES or b"lambda" in content:  # the source of a function is needed
        return

    if first == last:
        lines[first] = before + b"(".ljust(size - 1) + b")" + after
    else:
        lines[first : last + 1] = [before + b"(", *[b""] * (last - first - 1), b")".rjust(table.end_col_offset) + after]
