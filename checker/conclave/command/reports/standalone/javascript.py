"""Compiles the expressions of a ``TransitionSystem`` to JavaScript functions over a flat array of numbers.

A queue is one number: its packed elements below a leading 1 bit or, if that exceeds 31 bits, an index into a table of
interned queues (``Q`` in ``machine.js``). Values of more than 53 bits are rejected.
"""

import json
from collections import Counter
from collections.abc import Sequence
from itertools import pairwise

from conclave.base.errors import UsageError
from conclave.language.data.types import FifoLeaf
from conclave.language.tables import Column
from conclave.semantics.native.guards import cheap_first, split_guard
from conclave.semantics.transitions.expr import Expr, Op, Sort, Terms, postorder
from conclave.semantics.transitions.system import Instance, Predicate, TransitionSystem

_INT32_LIMIT = 1 << 31
_SAFE_INT_LIMIT = 1 << 53
_WORD_BITS = 32
_MAX_INLINED_DEPTH = 40
"""A deeper expression gets a name, which bounds the nesting that the browser has to parse."""

_TEMPLATES = {
    Op.NOT: "!{}",
    Op.LT: "({}<{})",
    Op.LE: "({}<={})",
    Op.ADD: "({}+{})",
    Op.SUB: "({}-{})",
    Op.MUL: "({}*{})",
    Op.BITAND: "({}&{})",
    Op.BITOR: "({}|{})",
    Op.BITXOR: "({}^{})",
    Op.ITE: "({}?{}:{})",
    Op.NARROW: "{}",
    Op.POPCOUNT: "ones({})",
}
_WIDE_HELPERS = {Op.BITAND: "wideAnd", Op.BITOR: "wideOr", Op.BITXOR: "wideXor"}


def queue_encoding(bits: int, capacity: int) -> tuple[int, bool]:
    """Return the bits per element, and whether the queue is packed into one number."""
    bits = max(bits, 1)
    return bits, bits * capacity + 1 < 32


class JavaScriptPrinter:
    """Generates JavaScript functions of a state ``s``, which holds the non-constant cells."""

    def __init__(self, system: TransitionSystem) -> None:
        self.slots = {number: k for k, number in enumerate(system.variable_cells)}
        self.tables: dict[str, str] = {}
        self._columns: dict[Column, str] = {}

    def step_function(self, instance: Instance) -> str:
        """Return a function that writes the successor to ``o`` and returns 1; 0 if disabled, 2 on a model error."""
        body = _FunctionBody(self)
        common, error, guard = split_guard(instance)
        body.require(common)
        if error:
            body.emit(f"if({body.translate(error)[0]})return 2")
        body.require(guard)

        # The successor begins as a copy, so only the cells that change are written.
        values = body.translate(list(instance.updates.values()))
        body.emit("o.set(s)")
        for number, value in zip(instance.updates, values, strict=True):
            body.emit(f"o[{self.slots[number]}]={value}")
        return body.function(1, "(s,o)")

    def predicate(self, predicate: Predicate) -> str:
        """Return a function that returns 1 for true, 0 for false and 2 on a model error."""
        body = _FunctionBody(self)
        if not (predicate.error.is_const and not predicate.error.data):
            body.emit(f"if({body.translate([predicate.error])[0]})return 2")
        return body.function(f"{body.translate([predicate.value])[0]}?1:0")

    def value(self, expr: Expr) -> str:
        body = _FunctionBody(self)
        return body.function(body.translate([expr])[0])

    def first_failed_check(self, instance: Instance) -> str:
        """Return a function that returns the index of the first failing check, or -1."""
        body = _FunctionBody(self)
        for k, check in enumerate(instance.checks):
            path, guard, holds = body.translate([check.path, check.guard, check.holds])
            body.emit(f"if({path}&&{guard}&&!{holds})return {k}")
        return body.function(-1)

    def sent(self, instance: Instance, networks: list[str]) -> str:
        """Return a function that lists a step's messages as [network, source, target, packed content, arrives]."""
        body = _FunctionBody(self)
        body.emit("const r=[]")
        for send in instance.sent:
            when, *parts = body.translate([send.guard, send.source, send.target, send.content, send.arrives])
            body.emit(f"if({when})r.push([{networks.index(send.network)},{','.join(parts)}])")
        return body.function("r")

    def table(self, values: Sequence[int]) -> str:
        """Intern a constant array and return its name."""
        return self.tables.setdefault(f"[{','.join(map(str, values))}]", f"T{len(self.tables)}")

    def column(self, column: Column) -> str:
        """Intern a ``Map`` with the current entries of a live table's column and return its name."""
        if column not in self._columns:
            text = f"new Map({js_literal(list(column.computed_words().items()))})"
            self._columns[column] = self.tables.setdefault(text, f"T{len(self.tables)}")
        return self._columns[column]


class _FunctionBody:
    """The statements of one function. Common subexpressions are bound to constants."""

    def __init__(self, printer: JavaScriptPrinter) -> None:
        self.printer = printer
        self.lines: list[str] = []
        self.emit = self.lines.append
        self.named: dict[Expr, str] = {}

    def function(self, result: object, parameters: str = "s") -> str:
        return f"{parameters}=>{{{''.join(f'{line};' for line in self.lines)}return {result}}}"

    def require(self, conditions: Sequence[Expr]) -> None:
        for group in cheap_first(conditions):
            self.emit(f"if(!({'&&'.join(self.translate(group))}))return 0")

    def translate(self, roots: Sequence[Expr]) -> list[str]:
        """Emit the bindings that the expressions need, and return their JavaScript."""
        order = list(postorder(roots, self.named))
        uses = Counter(arg for expr in order for arg in expr.args) + Counter(roots)

        inlined: dict[Expr, tuple[str, int]] = {}
        for expr in order:
            args = [(self.named[arg], 0) if arg in self.named else inlined[arg] for arg in expr.args]
            text = self._translate_node(expr, [text for text, _ in args])
            depth = 1 + max((depth for _, depth in args), default=0)

            if not expr.is_const and (uses[expr] > 1 or depth > _MAX_INLINED_DEPTH):
                name = f"v{len(self.named)}"
                self.emit(f"const {name}={text}")
                self.named[expr] = name
            else:
                inlined[expr] = text, depth

        return [self.named.get(root) or inlined[root][0] for root in roots]

    def _translate_node(self, expr: Expr, args: list[str]) -> str:
        op = expr.op
        data = expr.data
        if expr.kind is Sort.INT and max(-expr.low, expr.high) >= _SAFE_INT_LIMIT:
            raise UsageError("numbers of this model are too large for a page: messages hold more than 53 bits")

        # JavaScript's bitwise operators truncate to 32 bits, so wider values need arithmetic or a helper.
        integers = [term for term in (expr, *expr.args) if term.kind is Sort.INT]
        fits_int32 = all(max(-term.low, term.high) < _INT32_LIMIT for term in integers)

        if op is Op.CONST:
            return str(data) if data >= 0 else f"({data})"
        if op is Op.CELL or op is Op.FIFO_CELL:
            return f"s[{self.printer.slots[data if op is Op.CELL else data[0]]}]"

        if op is Op.AND or op is Op.OR:
            return f"({('&&' if op is Op.AND else '||').join(args)})"
        if op is Op.EQ:
            if expr.args[0].kind is Sort.INT:
                return f"({args[0]}=={args[1]})"
            return f"(!{args[0]}==!{args[1]})"  # negating both sides turns numbers into Booleans

        if op in _WIDE_HELPERS and not fits_int32:
            return f"{_WIDE_HELPERS[op]}({','.join(args)})"
        if op in _TEMPLATES:
            return _TEMPLATES[op].format(*args)

        # Python rounds quotients down and JavaScript toward zero; they agree if no operand is negative.
        is_natural = all(term.low >= 0 for term in expr.args if term.kind is Sort.INT)
        if op is Op.FLOORDIV:
            return ("({}/{}|0)" if fits_int32 and is_natural else "Math.floor({}/{})").format(*args)
        if op is Op.MOD:
            return ("({}%{})" if is_natural else "modulo({},{})").format(*args)

        if op is Op.PICK:
            return self._pick(expr, args)
        if op is Op.ENTRY:
            return f"({self.printer.column(data)}.get({args[0]})||0)"
        if op is Op.BIT:
            return f"(1<<{args[0]})" if fits_int32 else f"2**{args[0]}"
        if op is Op.EXTRACT:
            shift, width = data
            if not fits_int32:
                return f"(Math.floor({args[0]}/{1 << shift})%{1 << width})"
            return f"({args[0]}>>{shift}&{(1 << width) - 1})" if shift else f"({args[0]}&{(1 << width) - 1})"
        if op is Op.CONCAT:
            return self._concat(expr, args, fits_int32)
        return self._queue(expr, args)

    def _pick(self, expr: Expr, args: list[str]) -> str:
        index = args[0]
        items = expr.args[1:]
        if all(item.is_const for item in items):
            return f"{self.printer.table([item.data for item in items])}[{index}]"

        # Cells at equal distances are indexed directly, which avoids a chain of tests.
        if all(item.op is Op.CELL for item in items):
            slots = [self.printer.slots[item.data] for item in items]
            stride = slots[1] - slots[0]
            if all(b - a == stride for a, b in pairwise(slots)):
                scaled = index if stride == 1 else f"{stride}*{index}"
                return f"s[{slots[0]}+{scaled}]" if slots[0] else f"s[{scaled}]"

        chain = args[-1]
        for k in range(len(items) - 2, -1, -1):
            chain = f"({index}=={k}?{args[k + 1]}:{chain})"
        return chain

    def _concat(self, expr: Expr, args: list[str], fits_int32: bool) -> str:
        parts = []
        offset = 0
        for arg, text, width in zip(expr.args, args, expr.data, strict=True):
            if not (arg.low >= 0 and arg.high < 1 << width):
                text = f"({text}&{(1 << width) - 1})" if width < 31 else f"modulo({text},{1 << width})"
            if not offset:
                parts.append(text)
            elif fits_int32:
                parts.append(f"({text}<<{offset})")
            else:
                parts.append(f"{text}*{1 << offset}")
            offset += width
        return f"({('|' if fits_int32 else '+').join(parts)})"

    def _queue(self, expr: Expr, args: list[str]) -> str:
        op = expr.op
        if op is Op.FIFO_EMPTY:
            return "1"  # only the leading bit
        bits, packed = queue_encoding(*Terms.shape(expr if expr.kind is Sort.FIFO else expr.args[0]))
        if not packed:
            return f"Q.{op.name.lower()}({','.join(args)})"

        if op is Op.PREPEND:
            return f"({args[0]}<<{bits}|{args[1]})"
        if op is Op.POP:
            return f"({args[0]}>>{bits}||1)"
        if op is Op.LENGTH:
            return f"((31-Math.clz32({args[0]}))/{bits}|0)" if bits > 1 else f"(31-Math.clz32({args[0]}))"
        if op is Op.PUSH:
            return f"push({args[0]},{args[1]},{bits})"

        index = expr.args[1]
        if index.is_const and 0 <= index.data * bits < 31:
            shifted = f"{args[0]}>>{index.data * bits}" if index.data else args[0]
            return f"({shifted}&{(1 << bits) - 1})"
        return f"item({args[0]},{args[1]},{bits})"


def _cell_sizes(system: TransitionSystem) -> list[tuple[int, int, int]]:
    """Return the width in bits, the lowest value and the slot of each non-constant cell."""
    sizes = []
    for k, number in enumerate(system.variable_cells):
        leaf = system.cells[number].leaf
        if isinstance(leaf, FifoLeaf):
            bits, packed = queue_encoding(leaf.bits, leaf.capacity)
            sizes.append((bits * leaf.capacity + 1 if packed else _WORD_BITS, 0, k))
        else:
            sizes.append((leaf.bits, leaf.low, k))
    return sizes


def _added(number: int) -> str:
    """Return the text that adds a number to the expression before it."""
    return f"{number:+}" if number else ""


def packing_functions(system: TransitionSystem) -> str:
    """Return functions that pack a state into 32-bit words (first-fit decreasing) and unpack it."""
    free: list[int] = []  # the unused bits of each word
    word_terms: list[list[str]] = []
    unpack_lines = []
    for bits, low, k in sorted(_cell_sizes(system), reverse=True):
        if bits > _WORD_BITS:  # too wide for shifts, so it takes two whole words
            word_terms += [[f"o[{k}]%4294967296"], [f"Math.floor(o[{k}]/4294967296)"]]
            unpack_lines.append(f"s[{k}]=(w[a+{len(free)}]>>>0)+w[a+{len(free) + 1}]*4294967296")
            free += [0, 0]
            continue

        index = next((j for j, bits_left in enumerate(free) if bits_left >= bits), len(free))
        if index == len(free):
            free.append(_WORD_BITS)
            word_terms.append([])
        offset = _WORD_BITS - free[index]
        free[index] -= bits

        stored = f"(o[{k}]{_added(-low)})"
        word_terms[index].append(f"{stored}<<{offset}" if offset else stored)

        word = f"w[a+{index}]>>>{offset}" if offset else f"w[a+{index}]"
        unsigned = f"{word}&{(1 << bits) - 1}" if bits < 32 else f"{word}>>>0"  # JavaScript's & yields a signed number
        unpack_lines.append(f"s[{k}]=({unsigned}){_added(low)}")

    writes = ";".join(f"w[a+{j}]={'|'.join(parts)}" for j, parts in enumerate(word_terms))
    reads = ";".join(unpack_lines)
    return f"const WORDS={len(free)};\nconst pack=(o,w,a)=>{{{writes}}};\nconst unpackState=(w,a,s)=>{{{reads}}};\n"


def cell_encodings(system: TransitionSystem) -> list[object]:
    """Return the ``queue_encoding`` of each non-constant queue cell, and 0 for each scalar."""
    leaves = [system.cells[number].leaf for number in system.variable_cells]
    return [[*map(int, queue_encoding(x.bits, x.capacity))] if isinstance(x, FifoLeaf) else 0 for x in leaves]


def as_script(printer: JavaScriptPrinter, functions: dict[str, list[str]]) -> str:
    """Return declarations of the function arrays and of the tables that they read."""
    lists = [f"const {name}=[" + ",\n".join(sources) + "];" for name, sources in functions.items()]
    tables = [f"const {name}={text};" for text, name in printer.tables.items()]
    return "\n".join([*tables, *lists]) + "\n"


def js_literal(data: object) -> str:
    """Serialize data as JavaScript that cannot close the enclosing ``script`` element."""
    return json.dumps(data, ensure_ascii=True, separators=(",", ":")).replace("<", "\\u003c")
