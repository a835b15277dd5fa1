"""Translates kernels directly to LLVM IR and leaves all optimization to LLVM.

Locals live in stack slots, which LLVM promotes to registers. Numba is not used because importing it would add a quarter
of a second to every start, while loading compiled kernels takes milliseconds.
"""

import ast
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any

from conclave.base.annotations import own_annotations
from conclave.base.numerals import plural
from conclave.base.syntax import definition_of
from conclave.semantics.native.assembly import const_i64
from conclave.semantics.native.kernels import kernel_machine
from conclave.semantics.native.kernels.fields import structs
from conclave.semantics.native.kernels.kernel_language import Kernel, arrays

INT = "int"
WORD = "Word"
BOOL = "bool"
LANES = "Lanes"
LITERAL = "literal"
_STRUCT_ARRAY_PREFIX = "Structs["
_OPERATORS: dict[type, str] = {
    ast.Add: "add",
    ast.Sub: "sub",
    ast.Mult: "mul",
    ast.BitAnd: "and",
    ast.BitOr: "or",
    ast.BitXor: "xor",
    ast.LShift: "shl",
}
_COMPARISONS = {ast.Eq: "eq", ast.NotEq: "ne", ast.Lt: "lt", ast.LtE: "le", ast.Gt: "gt", ast.GtE: "ge"}
_CONSTANT_FOLDERS: dict[type, Callable[[int, int], int]] = {
    ast.Add: lambda a, b: a + b,
    ast.Sub: lambda a, b: a - b,
    ast.Mult: lambda a, b: a * b,
    ast.LShift: lambda a, b: a << b,
    ast.BitOr: lambda a, b: a | b,
}


def _llvm(kind: str) -> str:
    """Return the LLVM type of a kernel type. Arrays and structs are ``i64`` addresses."""
    return {BOOL: "i1", LANES: kernel_machine.LANES_TYPE}.get(kind, "i64")


class KernelError(Exception):
    """A kernel uses a construct that the kernel language does not support."""


@dataclass(frozen=True)
class KernelValue:
    """An LLVM value and its kernel type. A literal can still become ``int`` or ``Word``."""

    text: str
    type: str


@dataclass(frozen=True)
class LValue:
    """A memory location that holds an integer of ``bits`` bits or, if ``is_aggregate``, an inline array or struct."""

    pointer: str
    type: str
    bits: int = 64
    is_signed: bool = False
    is_aggregate: bool = False


@dataclass(frozen=True)
class KernelSignature:
    """The argument and result types of a kernel or intrinsic."""

    arguments: tuple[str, ...]
    results: tuple[str, ...]

    @property
    def llvm(self) -> str:
        """The LLVM return type."""
        if not self.results:
            return "void"
        kinds = ", ".join(map(_llvm, self.results))
        if len(self.results) == 1:
            return kinds
        return f"{{ {kinds} }}"


def _signature(function: Callable[..., Any]) -> KernelSignature:
    hints = own_annotations(function)
    names = function.__code__.co_varnames[: function.__code__.co_argcount]
    return KernelSignature(tuple(hints[name] for name in names), _result_types(hints["return"]))


def _result_types(annotation: str) -> tuple[str, ...]:
    if annotation == "None":
        return ()
    if annotation.startswith("tuple["):
        return tuple(annotation.removeprefix("tuple[").removesuffix("]").split(", "))
    return (annotation,)


def compile_kernels(kernels: Sequence[Kernel]) -> str:
    """Translate kernels to one LLVM module, or raise ``KernelError``."""
    signatures = {kernel.name: _signature(kernel.function) for kernel in kernels}
    if len(signatures) != len(kernels):
        raise KernelError("two kernels have the same name")
    operations = {name: _signature(getattr(kernel_machine, name)) for name in kernel_machine.operations}
    parts = [_KernelTranslator(kernel, signatures, operations).text() for kernel in kernels]
    return kernel_machine.DECLARATIONS + "\n".join(parts)


class _KernelTranslator:
    """Translates one kernel."""

    def __init__(
        self, kernel: Kernel, signatures: dict[str, KernelSignature], operations: dict[str, KernelSignature]
    ) -> None:
        self.function = kernel.function
        self.kernel = kernel
        self.signatures = signatures
        self.operations = operations
        self.signature = signatures[kernel.name]

        self.slots: dict[str, str] = {}
        self.allocations: list[str] = []
        self.lines: list[str] = []
        self.next_id = 0
        self.loops: list[tuple[str, str]] = []
        """For each enclosing loop, the labels to which ``continue`` and ``break`` jump."""
        self.is_terminated = False

    def text(self) -> str:
        tree = definition_of(self.function)
        assert isinstance(tree, ast.FunctionDef)

        arguments = []
        for argument, kind in zip(tree.args.args, self.signature.arguments, strict=True):
            arguments.append(f"{_llvm(kind)} %{argument.arg}")
            self.assign(argument.arg, KernelValue(f"%{argument.arg}", kind), tree)

        self.block(tree.body)
        self.emit_void("unreachable" if self.signature.results else "ret void")

        linkage = "" if self.kernel.is_exported else "internal "
        header = f"define {linkage}{self.signature.llvm} @{self.kernel.name}({', '.join(arguments)}) nounwind"
        return "\n".join([f"{header} {self.kernel.hint} {{", "entry.:", *self.allocations, *self.lines, "}", ""])

    # Emitting instructions

    def new_register(self) -> str:
        self.next_id += 1
        return f"%t{self.next_id}"

    def emit_void(self, line: str) -> None:
        """Append an instruction, unless the block has ended."""
        if not self.is_terminated:
            self.lines.append("  " + line)

    def emit(self, instruction: str, kind: str) -> KernelValue:
        name = self.new_register()
        self.emit_void(f"{name} = {instruction}")
        return KernelValue(name, kind)

    def new_label(self) -> str:
        self.next_id += 1
        return f"b{self.next_id}"

    def jump(self, label: str) -> None:
        self.emit_void(f"br label %{label}")
        self.is_terminated = True

    def branch(self, condition: KernelValue, if_true: str, if_false: str) -> None:
        self.emit_void(f"br i1 {condition.text}, label %{if_true}, label %{if_false}")
        self.is_terminated = True

    def start_block(self, label: str) -> None:
        # LLVM has no fall-through, so a block that is still open must jump to the next one.
        self.jump(label)
        self.is_terminated = False
        self.lines.append(f"{label}:")

    def assign(self, name: str, value: KernelValue, node: ast.AST) -> None:
        if name not in self.slots:
            # The first assignment fixes the type. LLVM promotes a slot to a register only if the entry block
            # allocates it.
            kind = INT if value.type is LITERAL else value.type
            self.slots[name] = kind
            self.allocations.append(f"  %slot.{name} = alloca {_llvm(kind)}")
        value = self.coerce(value, self.slots[name], node)
        self.emit_void(f"store {_llvm(value.type)} {value.text}, ptr %slot.{name}")

    def error(self, node: ast.AST, message: str) -> KernelError:
        line = getattr(node, "lineno", 0)
        return KernelError(f"{self.function.__module__}.{self.function.__name__}, line {line}: {message}")

    def coerce(self, value: KernelValue, kind: str, node: ast.AST) -> KernelValue:
        is_derived = value.type in structs and kind in structs and issubclass(structs[value.type], structs[kind])
        if value.type == kind or is_derived or (value.type is LITERAL and kind in (INT, WORD)):
            return KernelValue(value.text, kind)
        raise self.error(node, f"{value.type} where {kind} is needed")

    # Statements

    def block(self, body: Sequence[ast.stmt]) -> None:
        for statement in body:
            if self.is_terminated:
                return
            self.statement(statement)

    def statement(self, node: ast.stmt) -> None:
        if isinstance(node, ast.Assign) and len(node.targets) == 1:
            self.assignment(node.targets[0], node.value)
        elif isinstance(node, ast.AugAssign) and isinstance(node.target, ast.Name):
            left = self.load_name(node.target)
            self.assign(node.target.id, self.binary(node.op, left, self.expression(node.value), node), node)
        elif isinstance(node, ast.AugAssign):
            place = self.lvalue(node.target)
            self.store(place, self.binary(node.op, self.load(place), self.expression(node.value), node), node)
        elif isinstance(node, ast.If):
            self.if_statement(node)
        elif isinstance(node, ast.While):
            self.while_loop(node)
        elif isinstance(node, ast.For):
            self.for_loop(node)
        elif isinstance(node, ast.Return):
            self.return_statement(node)
        elif isinstance(node, ast.Break):
            _, break_label = self.loops[-1]
            self.jump(break_label)
        elif isinstance(node, ast.Continue):
            continue_label, _ = self.loops[-1]
            self.jump(continue_label)
        elif isinstance(node, ast.Expr):
            is_docstring = isinstance(node.value, ast.Constant) and isinstance(node.value.value, str)
            if not is_docstring:
                self.call(node.value)
        else:
            raise self.error(node, f"no {type(node).__name__} in kernels")

    def assignment(self, target: ast.expr, value: ast.expr) -> None:
        if isinstance(target, ast.Name):
            self.assign(target.id, self.expression(value), target)
        elif isinstance(target, ast.Tuple):
            results = self.call(value)
            for part, result in zip(target.elts, results, strict=True):
                assert isinstance(part, ast.Name)
                self.assign(part.id, result, part)
        else:
            # As in Python, the value is evaluated before the target.
            rhs = self.expression(value)
            self.store(self.lvalue(target), rhs, target)

    # Memory

    def lvalue(self, node: ast.expr) -> LValue:
        """Translate a struct field or array element to its memory location."""
        if isinstance(node, ast.Attribute):
            struct = self.expression(node.value)
            field = structs[struct.type].fields.get(node.attr) if struct.type in structs else None
            if field is None:
                raise self.error(node, f"{struct.type} has no field {node.attr}")
            pointer = self.element_pointer(struct, "i64", str(field.offset))
            return LValue(pointer, field.type_name, is_aggregate=field.count > 0)

        if not isinstance(node, ast.Subscript):
            raise self.error(node, "only variables, elements of arrays and fields can be assigned")
        array = self.expression(node.value)
        index = self.coerce(self.expression(node.slice), INT, node).text

        if array.type.startswith(_STRUCT_ARRAY_PREFIX):
            name = array.type[len(_STRUCT_ARRAY_PREFIX) : -1]
            return LValue(self.element_pointer(array, f"[{structs[name].bytes} x i8]", index), name, is_aggregate=True)

        if array.type not in arrays:
            raise self.error(node, f"{array.type} has no elements")
        kind = arrays[array.type]
        return LValue(self.element_pointer(array, f"i{kind.bits}", index), kind.element, kind.bits, kind.is_signed)

    def element_pointer(self, base: KernelValue, kind: str, index: str) -> str:
        base_pointer = self.emit(f"inttoptr i64 {base.text} to ptr", INT)
        return self.emit(f"getelementptr {kind}, ptr {base_pointer.text}, i64 {index}", INT).text

    def load(self, place: LValue) -> KernelValue:
        """Load a value. An aggregate evaluates to its address."""
        if place.is_aggregate:
            return self.emit(f"ptrtoint ptr {place.pointer} to i64", place.type)
        loaded = self.emit(f"load i{place.bits}, ptr {place.pointer}, align {place.bits // 8}", place.type)
        if place.bits == 64:
            return loaded
        extend = "sext" if place.is_signed else "zext"
        return self.emit(f"{extend} i{place.bits} {loaded.text} to i64", place.type)

    def store(self, place: LValue, value: KernelValue, node: ast.AST) -> None:
        """Store a value, truncated to the width of the location."""
        if place.is_aggregate:
            raise self.error(node, "arrays and structs are written part by part")
        value = self.coerce(value, place.type, node)
        if place.bits < 64:
            value = self.emit(f"trunc i64 {value.text} to i{place.bits}", INT)
        self.emit_void(f"store i{place.bits} {value.text}, ptr {place.pointer}, align {place.bits // 8}")

    # Control flow

    def if_statement(self, node: ast.If) -> None:
        then_label = self.new_label()
        else_label = self.new_label()
        after = self.new_label()
        self.branch(self.condition(node.test), then_label, else_label)

        self.start_block(then_label)
        self.block(node.body)
        then_terminated = self.is_terminated
        self.jump(after)

        self.start_block(else_label)
        self.block(node.orelse)

        # If neither branch falls through, nothing reaches the code after the statement.
        if not (then_terminated and self.is_terminated):
            self.start_block(after)

    def while_loop(self, node: ast.While) -> None:
        header = self.new_label()
        body = self.new_label()
        after = self.new_label()

        self.start_block(header)
        is_infinite = isinstance(node.test, ast.Constant) and node.test.value is True
        if is_infinite:
            self.jump(body)
        else:
            self.branch(self.condition(node.test), body, after)

        self.start_block(body)
        self.loops.append((header, after))
        self.block(node.body)
        self.loops.pop()
        self.jump(header)

        self.start_block(after)
        if is_infinite and not any(isinstance(child, ast.Break) for part in node.body for child in ast.walk(part)):
            self.emit_void("unreachable")
            self.is_terminated = True

    def for_loop(self, node: ast.For) -> None:
        call = node.iter
        if not (isinstance(call, ast.Call) and isinstance(call.func, ast.Name) and call.func.id == "range"):
            raise self.error(node, "for needs a range")
        assert isinstance(node.target, ast.Name)

        bounds = [self.coerce(self.expression(argument), INT, node) for argument in call.args]
        if len(bounds) == 1:
            bounds.insert(0, KernelValue("0", INT))
        if len(bounds) == 2:
            bounds.append(KernelValue("1", INT))
        begin, end, step = bounds[:3]

        # The loop counts in a slot of its own, so that the body may assign to the loop variable, as in Python.
        self.next_id += 1
        counter_slot = f"count{self.next_id}"
        self.assign(counter_slot, begin, node)
        header = self.new_label()
        body = self.new_label()
        latch = self.new_label()
        after = self.new_label()

        self.start_block(header)
        count = self.load_local(counter_slot)
        self.branch(self.emit(f"icmp slt i64 {count.text}, {end.text}", BOOL), body, after)

        self.start_block(body)
        self.assign(node.target.id, count, node)
        self.loops.append((latch, after))
        self.block(node.body)
        self.loops.pop()

        self.start_block(latch)
        self.assign(counter_slot, self.emit(f"add i64 {self.load_local(counter_slot).text}, {step.text}", INT), node)
        self.jump(header)
        self.start_block(after)

    def return_statement(self, node: ast.Return) -> None:
        results = self.signature.results
        if node.value is None:
            self.emit_void("ret void")
        elif len(results) == 1:
            value = self.coerce(self.expression(node.value), results[0], node)
            self.emit_void(f"ret {_llvm(value.type)} {value.text}")
        else:
            assert isinstance(node.value, ast.Tuple)
            packed = "poison"
            for k, (part, kind) in enumerate(zip(node.value.elts, results, strict=True)):
                value = self.coerce(self.expression(part), kind, node)
                instruction = f"insertvalue {self.signature.llvm} {packed}, {_llvm(kind)} {value.text}, {k}"
                packed = self.emit(instruction, kind).text
            self.emit_void(f"ret {self.signature.llvm} {packed}")
        self.is_terminated = True

    # Expressions

    def load_local(self, name: str) -> KernelValue:
        kind = self.slots[name]
        return self.emit(f"load {_llvm(kind)}, ptr %slot.{name}", kind)

    def load_name(self, node: ast.Name) -> KernelValue:
        """Load a local variable or a global integer constant."""
        if node.id in self.slots:
            return self.load_local(node.id)
        constant = self.function.__globals__.get(node.id)
        if isinstance(constant, int):
            return _literal(constant)
        raise self.error(node, f"{node.id} is unknown")

    def condition(self, node: ast.expr) -> KernelValue:
        return self.coerce(self.expression(node), BOOL, node)

    def expression(self, node: ast.expr) -> KernelValue:
        if isinstance(node, ast.Constant):
            if isinstance(node.value, bool):
                return KernelValue("true" if node.value else "false", BOOL)
            if isinstance(node.value, int):
                return _literal(node.value)
        elif isinstance(node, ast.Name):
            return self.load_name(node)
        elif isinstance(node, ast.Attribute) and isinstance(node.value, ast.Name) and node.value.id in structs:
            return _literal(getattr(structs[node.value.id], node.attr))
        elif isinstance(node, ast.Subscript | ast.Attribute):
            return self.load(self.lvalue(node))
        elif isinstance(node, ast.BinOp):
            return self.binary(node.op, self.expression(node.left), self.expression(node.right), node)
        elif isinstance(node, ast.Compare) and len(node.ops) == 1:
            return self.comparison(node)
        elif isinstance(node, ast.BoolOp):
            return self.short_circuit(node)
        elif isinstance(node, ast.UnaryOp):
            return self.unary(node)
        elif isinstance(node, ast.IfExp):
            return self.if_expression(node)
        elif isinstance(node, ast.Call):
            (result,) = self.call(node)
            return result
        raise self.error(node, f"no {type(node).__name__} in kernels")

    def unify(self, left: KernelValue, right: KernelValue, node: ast.AST) -> tuple[KernelValue, KernelValue]:
        if left.type is LITERAL:
            common_type = INT if right.type is LITERAL else right.type
            return self.coerce(left, common_type, node), self.coerce(right, common_type, node)
        return left, self.coerce(right, left.type, node)

    def binary(self, operator: ast.operator, left: KernelValue, right: KernelValue, node: ast.AST) -> KernelValue:
        if left.type is LITERAL and right.type is LITERAL and type(operator) in _CONSTANT_FOLDERS:
            return _literal(_CONSTANT_FOLDERS[type(operator)](int(left.text), int(right.text)))

        left, right = self.unify(left, right, node)
        if left.type == BOOL and not isinstance(operator, ast.BitAnd | ast.BitOr | ast.BitXor):
            raise self.error(node, "arithmetic with truth values")

        if isinstance(operator, ast.RShift):
            name = "ashr" if left.type == INT else "lshr"
        elif type(operator) in _OPERATORS:
            name = _OPERATORS[type(operator)]
        else:
            raise self.error(node, f"no {type(operator).__name__} in kernels")
        return self.emit(f"{name} {_llvm(left.type)} {left.text}, {right.text}", left.type)

    def comparison(self, node: ast.Compare) -> KernelValue:
        left, right = self.unify(self.expression(node.left), self.expression(node.comparators[0]), node)
        name = _COMPARISONS[type(node.ops[0])]
        if name not in ("eq", "ne"):
            name = ("u" if left.type == WORD else "s") + name
        return self.emit(f"icmp {name} {_llvm(left.type)} {left.text}, {right.text}", BOOL)

    def short_circuit(self, node: ast.BoolOp) -> KernelValue:
        self.next_id += 1
        slot = f"truth{self.next_id}"
        after = self.new_label()
        self.assign(slot, self.condition(node.values[0]), node)

        for part in node.values[1:]:
            next_label = self.new_label()
            so_far = self.load_local(slot)
            if isinstance(node.op, ast.And):
                self.branch(so_far, next_label, after)
            else:
                self.branch(so_far, after, next_label)
            self.start_block(next_label)
            self.assign(slot, self.condition(part), node)

        self.start_block(after)
        return self.load_local(slot)

    def unary(self, node: ast.UnaryOp) -> KernelValue:
        value = self.expression(node.operand)
        if isinstance(node.op, ast.Not):
            return self.emit(f"xor i1 {self.coerce(value, BOOL, node).text}, true", BOOL)
        if isinstance(node.op, ast.USub):
            if value.type is LITERAL:
                return _literal(-int(value.text))
            return self.emit(f"sub i64 0, {value.text}", value.type)
        if isinstance(node.op, ast.Invert):
            return self.emit(f"xor i64 {value.text}, -1", INT if value.type is LITERAL else value.type)
        raise self.error(node, f"no {type(node.op).__name__} in kernels")

    def if_expression(self, node: ast.IfExp) -> KernelValue:
        # This becomes a ``select``, which has no branch to mispredict but evaluates both values.
        unsafe = (ast.Call, ast.Subscript)
        if any(isinstance(part, unsafe) for value in (node.body, node.orelse) for part in ast.walk(value)):
            raise self.error(node, "both values of a choice are computed, so that nothing can be called or read there")

        condition = self.condition(node.test)
        if_true, if_false = self.unify(self.expression(node.body), self.expression(node.orelse), node)
        kind = _llvm(if_true.type)
        return self.emit(f"select i1 {condition.text}, {kind} {if_true.text}, {kind} {if_false.text}", if_true.type)

    def call(self, node: ast.expr) -> list[KernelValue]:
        if not (isinstance(node, ast.Call) and isinstance(node.func, ast.Name)):
            raise self.error(node, "only kernels and operations can be called")
        name = node.func.id
        if name == "address_of":
            if not isinstance(node.args[0], ast.Attribute):
                raise self.error(node, "only fields have addresses")
            return [self.emit(f"ptrtoint ptr {self.lvalue(node.args[0]).pointer} to i64", INT)]

        args = [self.expression(argument) for argument in node.args]
        if name in ("min", "max"):
            left, right = self.unify(args[0], args[1], node)
            sign = "u" if left.type == WORD else "s"
            return [self.emit(f"call i64 @llvm.{sign}{name}.i64(i64 {left.text}, i64 {right.text})", left.type)]

        if name in arrays or name in structs:
            # A cast: arrays and structs are addresses, so only the type changes.
            return [KernelValue(self.coerce(args[0], INT, node).text, name)]
        if name in ("int", "Word"):
            kind = INT if name == "int" else WORD
            if args[0].type == BOOL:
                return [self.emit(f"zext i1 {args[0].text} to i64", kind)]
            return [KernelValue(args[0].text, kind)]

        return self.call_function(name, args, node)

    def call_function(self, name: str, args: Sequence[KernelValue], node: ast.AST) -> list[KernelValue]:
        """Call another kernel, or emit the instructions of an operation in place."""
        signature = self.signatures.get(name) or self.operations.get(name)
        if signature is None:
            raise self.error(node, f"{name} is neither a kernel nor an operation")
        if len(args) != len(signature.arguments):
            raise self.error(node, f"{name} takes {plural(len(signature.arguments), 'argument')}")
        values = [self.coerce(arg, kind, node) for arg, kind in zip(args, signature.arguments, strict=True)]

        if name in self.operations:
            result = self.new_register()
            instructions = kernel_machine.operations[name].format(*(value.text for value in values), r=result)
            for line in instructions.split("\n"):
                self.emit_void(line)
            return [KernelValue(result, kind) for kind in signature.results]

        arguments = ", ".join(f"{_llvm(value.type)} {value.text}" for value in values)
        if not signature.results:
            self.emit_void(f"call void @{name}({arguments})")
            return []

        returned = self.emit(f"call {signature.llvm} @{name}({arguments})", signature.results[0])
        if len(signature.results) == 1:
            return [returned]
        extract = f"extractvalue {signature.llvm} {returned.text}"
        return [self.emit(f"{extract}, {k}", kind) for k, kind in enumerate(signature.results)]


def _literal(value: int) -> KernelValue:
    """Return a literal, wrapped to a signed 64-bit integer."""
    return KernelValue(const_i64(value), LITERAL)
