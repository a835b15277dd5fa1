"""A minimal builder for textual LLVM IR, which is faster to write and parse than an object tree is to build."""

_RARE = ', !prof !{!"branch_weights", i32 1, i32 1000000}'
"""Branch weights that keep a block and its register spills off the hot path."""


def const_i64(value: int) -> str:
    """Format a signed or unsigned number as an ``i64`` constant."""
    return str(((value + (1 << 63)) & ((1 << 64) - 1)) - (1 << 63))


def const_i32(value: int) -> str:
    """Format a signed or unsigned number as an ``i32`` constant."""
    return str(((value + (1 << 31)) & ((1 << 32) - 1)) - (1 << 31))


class ModuleBuilder:
    """The functions and constant tables of one LLVM module."""

    def __init__(self) -> None:
        self._parts: list[str] = []
        self._declared: set[str] = set()
        self._tables: dict[tuple[int, ...], str] = {}

    def add(self, function: FunctionBuilder) -> None:
        self._parts.append(function.text())

    def declare(self, signature: str) -> None:
        """Declare an intrinsic. Duplicates are ignored."""
        self._declared.add(f"declare {signature}\n")

    def define(self, text: str) -> None:
        """Add functions given as IR text. Duplicates are ignored."""
        self._declared.add(text)

    def table(self, values: tuple[int, ...]) -> str:
        """Intern a constant array of words and return its name."""
        name = self._tables.get(values)
        if name is None:
            name = self._tables[values] = f"@table{len(self._tables)}"
        return name

    def text(self) -> str:
        tables = [
            f"{name} = private unnamed_addr constant [{len(values)} x i64] "
            f"[{', '.join(f'i64 {const_i64(value)}' for value in values)}]\n"
            for values, name in self._tables.items()
        ]
        # Sorted, so that the text is the same in every process: checkpoints store a digest of it.
        return "".join([*tables, *sorted(self._declared), *self._parts])


class FunctionBuilder:
    """Appends instructions to an LLVM function. ``block`` is the current basic block."""

    def __init__(self, module: ModuleBuilder, header: str) -> None:
        self.module = module
        self._header = header
        self._variables: list[str] = []
        self._lines: list[str] = []
        self._next_id = 0
        self.block = "entry"

    def emit(self, instruction: str) -> str:
        """Append an instruction and return the name of its result."""
        name = f"%v{self._next_id}"
        self._next_id += 1
        self._lines.append(f"  {name} = {instruction}\n")
        return name

    def emit_void(self, instruction: str) -> None:
        self._lines.append(f"  {instruction}\n")

    def variable(self, initial: str) -> str:
        """Return the address of a word on the stack, which is set on entry to a constant or an argument."""
        name = f"%variable{len(self._variables)}"
        self._variables.append(f"  {name} = alloca i64\n  store i64 {initial}, ptr {name}\n")
        return name

    def load(self, variable: str) -> str:
        return self.emit(f"load i64, ptr {variable}")

    def update(self, variable: str, opcode: str, operand: str) -> str:
        """Apply a binary instruction to a variable, and return its old value."""
        old = self.load(variable)
        new = self.emit(f"{opcode} i64 {old}, {operand}")
        self.emit_void(f"store i64 {new}, ptr {variable}")
        return old

    def new_block(self, stem: str) -> str:
        self._next_id += 1
        return f"{stem}{self._next_id}"

    def start_block(self, block: str) -> None:
        self.block = block
        self._lines.append(f"{block}:\n")

    def continue_if(self, condition: str, otherwise: str, is_rare: bool = False) -> None:
        """Go on in a new block if the condition holds, and jump to ``otherwise`` if not."""
        block = self.new_block("on")
        self.emit_void(f"br i1 {condition}, label %{block}, label %{otherwise}{_RARE if is_rare else ''}")
        self.start_block(block)

    def branch(self, condition: str, if_true: str, if_false: str) -> None:
        self.emit_void(f"br i1 {condition}, label %{if_true}, label %{if_false}")

    def jump(self, block: str) -> None:
        self.emit_void(f"br label %{block}")

    def text(self) -> str:
        return f"define {self._header} {{\nentry:\n{''.join(self._variables)}{''.join(self._lines)}}}\n"
