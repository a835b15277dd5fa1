"""Expressions of a ``TransitionSystem`` as JavaScript: functions of a state, which is a flat array of numbers.

A queue is one number: its elements side by side below a leading 1, or where that takes more than 31 bits the number of
the queue in a table of all that were met (``Q`` in ``machine.js``). Numbers beyond 53 bits are refused.
"""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Sequence
from itertools import pairwise

from conclave.base.errors import UsageError
from conclave.compiler.expr import Expr, Kind, Op, Terms, descend
from conclave.compiler.system import Instance, Predicate, TransitionSystem
from conclave.language.tables import Column
from conclave.language.types import FifoLeaf
from conclave.native.step import cheap_first, split_guard

_SMALL, _EXACT = 1 << 31, 1 << 53
_JS = {Op.LT: "<", Op.LE: "<=", Op.ADD: "+", Op.SUB: "-", Op.MUL: "*", Op.BITAND: "&", Op.BITOR: "|", Op.BITXOR: "^"}
_WIDE = {Op.BITAND: "wideAnd", Op.BITOR: "wideOr", Op.BITXOR: "wideXor"}


def shape_of(bits: int, capacity: int) -> tuple[int, bool]:
    """Bits of an element of a queue in JavaScript, and whether the queue is packed into one number."""
    bits = max(bits, 1)
    return bits, bits * capacity + 1 < 32


class Printer:
    """Prints functions over the variable cells of a system."""

    def __init__(self, system: TransitionSystem) -> None:
        self.places = {number: k for k, number in enumerate(system.variable_cells)}
        self.tables: dict[str, str] = {}
        self._columns: dict[Column, str] = {}

    def steps(self, instance: Instance) -> str:
        """What fills ``o`` with the state after: 1 if it did, 0 where the step is not enabled, 2 at a model error."""
        text = _Text(self)
        common, fault, guard = split_guard(instance)
        for group in cheap_first(common):
            text.leave_unless(group, 0)
        if fault:
            text.say(f"if({text.all_of(fault)[0]})return 2")
        for group in cheap_first(guard):
            text.leave_unless(group, 0)
        values = text.all_of(list(instance.updates.values()))
        text.say("o.set(s)")
        for number, value in zip(instance.updates, values, strict=True):
            text.say(f"o[{self.places[number]}]={value}")
        return f"(s,o)=>{{{text}return 1}}"

    def predicate(self, predicate: Predicate) -> str:
        """1 where it holds, 0 where it does not, 2 where that cannot be told."""
        text = _Text(self)
        if not (predicate.fault.is_const and not predicate.fault.data):
            text.say(f"if({text.all_of([predicate.fault])[0]})return 2")
        value = text.all_of([predicate.value])[0]
        return f"s=>{{{text}return {value}?1:0}}"

    def value(self, expr: Expr) -> str:
        """A number."""
        text = _Text(self)
        found = text.all_of([expr])[0]
        return f"s=>{{{text}return {found}}}"

    def first_fault(self, instance: Instance) -> str:
        """The number of the first check that fails."""
        text = _Text(self)
        for k, check in enumerate(instance.checks):
            path, guard, holds = text.all_of([check.path, check.guard, check.holds])
            text.say(f"if({path}&&{guard}&&!{holds})return {k}")
        return f"s=>{{{text}return -1}}"

    def sent(self, instance: Instance, networks: list[str]) -> str:
        """What a step sends: network, source, target, packed content, whether it arrives."""
        text = _Text(self)
        text.say("const r=[]")
        for one in instance.sent:
            when, *parts = text.all_of([one.when, one.source, one.target, one.content, one.arrives])
            text.say(f"if({when})r.push([{networks.index(one.network)},{','.join(parts)}])")
        return f"s=>{{{text}return r}}"

    def table(self, values: Sequence[int]) -> str:
        """The name of a list of literals."""
        return self.tables.setdefault(f"[{','.join(map(str, values))}]", f"T{len(self.tables)}")

    def column(self, column: Column) -> str:
        """The name of a map with what a column of a live table holds so far."""
        if column not in self._columns:
            text = f"new Map({literal(list(column.known().items()))})"
            self._columns[column] = self.tables.setdefault(text, f"T{len(self.tables)}")
        return self._columns[column]


class _Text:
    """The body of a function. What is needed more than once has a name."""

    def __init__(self, printer: Printer) -> None:
        self.printer = printer
        self.lines: list[str] = []
        self.named: dict[Expr, str] = {}
        self.text_of: dict[Expr, str] = {}

    def __str__(self) -> str:
        return "".join(f"{line};" for line in self.lines)

    def say(self, line: str) -> None:
        self.lines.append(line)

    def leave_unless(self, conditions: Sequence[Expr], result: int) -> None:
        self.say(f"if(!({'&&'.join(self.all_of(conditions))}))return {result}")

    def all_of(self, roots: Sequence[Expr]) -> list[str]:
        """The texts of expressions, after the lines that they need."""
        order = list(descend(roots, self.named))
        uses = Counter(arg for expr in order for arg in expr.args) + Counter(roots)
        local: dict[Expr, tuple[str, int]] = {}
        self.text_of.update(self.named)
        for expr in order:
            args = [(self.named[arg], 0) if arg in self.named else local[arg] for arg in expr.args]
            text, depth = self._one(expr, [text for text, _ in args]), 1 + max((d for _, d in args), default=0)
            if not expr.is_const and (uses[expr] > 1 or depth > 40):
                name = f"v{len(self.named)}"
                self.say(f"const {name}={text}")
                self.named[expr] = self.text_of[expr] = name
            else:
                self.text_of[expr] = text
                local[expr] = text, depth
        return [self.named.get(root) or local[root][0] for root in roots]

    def _one(self, expr: Expr, args: list[str]) -> str:
        op, data = expr.op, expr.data
        if expr.kind is Kind.INT and max(-expr.low, expr.high) >= _EXACT:
            raise UsageError("numbers of this model are too large for a page: messages hold more than 53 bits")
        small = all(part.kind is not Kind.INT or max(-part.low, part.high) < _SMALL for part in (expr, *expr.args))
        if op is Op.CONST:
            return str(data) if data >= 0 else f"({data})"
        if op is Op.CELL:
            return f"s[{self.printer.places[data]}]"
        if op is Op.FIFO_CELL:
            return f"s[{self.printer.places[data[0]]}]"
        if op is Op.NOT:
            return f"!{args[0]}"
        if op is Op.AND or op is Op.OR:
            return f"({('&&' if op is Op.AND else '||').join(args)})"
        if op in (Op.EQ, Op.LT, Op.LE) and (found := self._length_compared(expr)):
            return found
        if op is Op.EQ:
            return f"({args[0]}=={args[1]})" if expr.args[0].kind is Kind.INT else f"(!{args[0]}==!{args[1]})"
        if op in _WIDE and not small:
            return f"{_WIDE[op]}({','.join(args)})"
        if op in _JS:
            return f"({args[0]}{_JS[op]}{args[1]})"
        if op is Op.FLOORDIV:
            if small and expr.args[0].low >= 0 and expr.args[1].low >= 0:
                return f"({args[0]}/{args[1]}|0)"
            return f"Math.floor({args[0]}/{args[1]})"
        if op is Op.MOD:
            if expr.args[0].low >= 0 and expr.args[1].low >= 0:
                return f"({args[0]}%{args[1]})"
            return f"modulo({args[0]},{args[1]})"
        if op is Op.ITE:
            return f"({args[0]}?{args[1]}:{args[2]})"
        if op is Op.PICK:
            return self._pick(expr, args)
        if op is Op.ENTRY:
            return f"({self.printer.column(data)}.get({args[0]})||0)"
        if op is Op.NARROW:
            return args[0]
        if op is Op.BIT:
            return f"(1<<{args[0]})" if small else f"2**{args[0]}"
        if op is Op.POPCOUNT:
            return f"ones({args[0]})"
        if op is Op.EXTRACT:
            shift, width = data
            if not small:
                return f"(Math.floor({args[0]}/{1 << shift})%{1 << width})"
            return f"({args[0]}>>{shift}&{(1 << width) - 1})" if shift else f"({args[0]}&{(1 << width) - 1})"
        if op is Op.CONCAT:
            return self._concat(expr, args, small)
        return self._queue(expr, args)

    def _length_compared(self, expr: Expr) -> str:
        """A comparison of the length of a packed queue with a constant: a longer queue is a larger number."""
        left, right = expr.args
        if not ((left.op is Op.LENGTH and right.is_const) or (right.op is Op.LENGTH and left.is_const)):
            return ""
        length, known = (left, right.data) if left.op is Op.LENGTH else (right, left.data)
        bits, packed = shape_of(*Terms.shape(length.args[0]))
        if not packed or known < 0:
            return ""
        queue = self.text_of[length.args[0]]
        if expr.op is Op.EQ:
            return f"({queue}==1)" if known == 0 else f"(31-Math.clz32({queue})=={bits * known})"
        if length is left:  # shorter than so many
            return f"({queue}<{1 << min(bits * (known + (expr.op is Op.LE)), 31)})"
        return f"({queue}>={1 << min(bits * (known + (expr.op is Op.LT)), 31)})"

    def _pick(self, expr: Expr, args: list[str]) -> str:
        index, items = args[0], expr.args[1:]
        if all(item.is_const for item in items):
            return f"{self.printer.table([item.data for item in items])}[{index}]"
        if all(item.op is Op.CELL for item in items):
            at = [self.printer.places[item.data] for item in items]
            step = at[1] - at[0]
            if all(b - a == step for a, b in pairwise(at)):
                scaled = index if step == 1 else f"{step}*{index}"
                return f"s[{at[0]}+{scaled}]" if at[0] else f"s[{scaled}]"
        found = args[-1]
        for k in range(len(items) - 2, -1, -1):
            found = f"({index}=={k}?{args[k + 1]}:{found})"
        return found

    def _concat(self, expr: Expr, args: list[str], small: bool) -> str:
        parts, at = [], 0
        for arg, text, width in zip(expr.args, args, expr.data, strict=True):
            if not (arg.low >= 0 and arg.high < 1 << width):
                text = f"({text}&{(1 << width) - 1})" if width < 31 else f"modulo({text},{1 << width})"
            parts.append(text if not at else f"({text}<<{at})" if small else f"{text}*{1 << at}")
            at += width
        return f"({('|' if small else '+').join(parts)})"

    def _queue(self, expr: Expr, args: list[str]) -> str:
        op = expr.op
        if op is Op.FIFO_EMPTY:
            return "1"
        bits, packed = shape_of(*Terms.shape(expr if expr.kind is Kind.FIFO else expr.args[0]))
        if not packed:
            name = {Op.PUSH: "push", Op.PREPEND: "prepend", Op.POP: "pop", Op.LENGTH: "length", Op.ITEM: "item"}[op]
            return f"Q.{name}({','.join(args)})"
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


def packing(system: TransitionSystem) -> str:
    """Functions that put a state into as few words of 32 bits as hold it, and take it out again."""
    sizes = []
    for k, number in enumerate(system.variable_cells):
        leaf = system.cells[number].leaf
        if isinstance(leaf, FifoLeaf):
            bits, packed = shape_of(leaf.bits, leaf.capacity)
            sizes.append((bits * leaf.capacity + 1 if packed else 32, 0, k))
        else:
            sizes.append((leaf.bits, leaf.low, k))
    free: list[int] = []
    into: list[list[str]] = []
    out = []
    for bits, low, k in sorted(sizes, reverse=True):
        less = f"-{low}" if low > 0 else f"+{-low}" if low else ""
        more = f"+{low}" if low > 0 else str(low) if low else ""
        if bits > 32:
            into += [[f"o[{k}]%4294967296"], [f"Math.floor(o[{k}]/4294967296)"]]
            out.append(f"s[{k}]=(w[a+{len(free)}]>>>0)+w[a+{len(free) + 1}]*4294967296")
            free += [0, 0]
            continue
        place = next((j for j, room in enumerate(free) if room >= bits), len(free))
        if place == len(free):
            free.append(32)
            into.append([])
        at = 32 - free[place]
        free[place] -= bits
        into[place].append(f"(o[{k}]{less})<<{at}" if at else f"(o[{k}]{less})")
        word = f"w[a+{place}]>>>{at}" if at else f"w[a+{place}]"
        out.append(f"s[{k}]=({word}&{(1 << bits) - 1}){more}" if bits < 32 else f"s[{k}]=w[a+{place}]")
    writes = ";".join(f"w[a+{j}]={'|'.join(parts)}" for j, parts in enumerate(into))
    reads = ";".join(out)
    return f"const WORDS={len(free)};\nconst pack=(o,w,a)=>{{{writes}}};\nconst unpackState=(w,a,s)=>{{{reads}}};\n"


def cells_of(system: TransitionSystem) -> list[object]:
    """For each cell that varies 0, or for a queue its bits and whether it is packed into one number."""
    leaves = [system.cells[number].leaf for number in system.variable_cells]
    return [[*map(int, shape_of(leaf.bits, leaf.capacity))] if hasattr(leaf, "capacity") else 0 for leaf in leaves]


def as_script(printer: Printer, functions: dict[str, list[str]]) -> str:
    """Lists of functions, and the tables that they read, as statements."""
    lists = [f"const {name}=[" + ",\n".join(found) + "];" for name, found in functions.items()]
    tables = [f"const {name}={text};" for text, name in printer.tables.items()]
    return "\n".join([*tables, *lists]) + "\n"


def literal(data: object) -> str:
    """Data as JavaScript that may stand in a ``script`` element: no user's text can end it."""
    return json.dumps(data, ensure_ascii=True, separators=(",", ":")).replace("<", "\\u003c")
