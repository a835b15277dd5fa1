"""Rewritings that change how a model is written, and nothing that it does."""

import ast

from tests.laws.draft import Draft, calls, expression, find, is_call, numbers, rewriting, statement

TEMPTING_NAMES = (
    *("resume", "stop_hanging", "heal", "crash", "restart", "count", "between", "send", "clock", "timer"),
    *("term", "max_term", "bound", "leader", "alive", "net", "stall", "together"),
)
"""Names that Conclave uses elsewhere, or from which it could guess a meaning."""


def _assigned(tree: ast.AST) -> set[str]:
    return {node.id for node in find(tree, ast.Name) if isinstance(node.ctx, ast.Store)}


def _arguments(tree: ast.AST) -> set[str]:
    return {node.arg for node in find(tree, ast.arg)}


def _own_names(draft: Draft) -> list[str]:
    names = {*draft.declarations, *(method.name for method in draft.methods)}
    return sorted(names - draft.meaningful_names)


def _taken_names(draft: Draft) -> set[str]:
    return {*_own_names(draft), *draft.meaningful_names, *(node.id for node in find(draft.module, ast.Name))}


def _rename_member(draft: Draft, old: str, new: str) -> None:
    """The language tells a type from a variable by its first letter, so a declaration keeps the case of that."""
    if old in draft.declarations:
        initial = new[0].upper() if old[0].isupper() else new[0].lower()
        new = initial + new[1:]
    if new in _taken_names(draft):
        return

    for use in draft.uses(old):
        setattr(use, "id" if isinstance(use, ast.Name) else "attr", new)
    for method in draft.methods:
        if method.name == old:
            method.name = new
    for text in find(draft.model, ast.Constant):  # as in step("beat")
        if text.value == old:
            text.value = new
    if old in draft.parameters:
        draft.parameters[new] = draft.parameters.pop(old)


@rewriting
def meaningless_names(draft: Draft) -> None:
    for k, name in enumerate(reversed(_own_names(draft))):
        _rename_member(draft, name, f"member_{k}")

    for method in draft.methods:
        local_names = sorted(_assigned(method) - _arguments(method))
        for node in (node for part in method.body for node in find(part, ast.Name)):
            if node.id in local_names:
                node.id = f"local_{local_names.index(node.id)}"

    for node in find(draft.module, ast.Name):
        if node.id == draft.model.name:
            node.id = "Nameless"
    draft.model.name = "Nameless"


@rewriting
def tempting_names(draft: Draft) -> None:
    free = sorted(set(TEMPTING_NAMES) - _taken_names(draft))
    draft.random.shuffle(free)
    for old, new in zip(_own_names(draft), free, strict=False):
        _rename_member(draft, old, new)


@rewriting
def other_capitals(draft: Draft) -> None:
    for old in _own_names(draft):
        _rename_member(draft, old, old.swapcase())


def _conditions(draft: Draft, method: ast.FunctionDef) -> list[tuple[ast.stmt, ast.expr]]:
    """Each guard, bound and ``if``, with its condition or one side of its comparison."""
    found = [(node, node.value.args[0]) for node in find(method, ast.Expr) if is_call(node.value, "when", "within")]
    found += [(node, node.test) for node in find(method, ast.If)]

    parts = []
    for line, condition in found:
        sides = [condition.left, condition.comparators[0]] if isinstance(condition, ast.Compare) else []
        movable = [part for part in (condition, *sides) if ast.unparse(part) != "None"]
        if not find(condition, ast.NamedExpr):
            parts.append((line, draft.random.choice(movable)))
    return parts


def _move_into_locals(draft: Draft, annotation: str) -> None:
    for method in draft.methods:
        for k, (line, part) in enumerate(_conditions(draft, method)):
            draft.substitute(part, expression(f"value_{k}"))
            draft.substitute(line, statement(f"value_{k}{annotation} = {ast.unparse(part)}"), line)


@rewriting
def into_locals(draft: Draft) -> None:
    _move_into_locals(draft, "")


@rewriting
def annotated(draft: Draft) -> None:
    """Conditions move into locals, so that there is something to annotate."""
    _move_into_locals(draft, ": object")
    for line in find(draft.model, ast.Assign):
        if len(line.targets) == 1 and isinstance(line.targets[0], ast.Name):
            draft.substitute(line, ast.AnnAssign(line.targets[0], expression("object"), line.value, simple=1))
    for method in draft.methods:
        for argument in method.args.args[1:]:
            argument.annotation = argument.annotation or expression("object")


@rewriting
def into_methods(draft: Draft) -> None:
    for method in draft.methods:
        for k, (_, part) in enumerate(_conditions(draft, method)):
            read = {node.id for node in find(part, ast.Name)} - _assigned(part) - _arguments(part) - {"self"}
            arguments = ", ".join(sorted(read & (_assigned(method) | _arguments(method))))
            name = f"part_{k}_of_{method.name}"
            draft.substitute(part, expression(f"self.{name}({arguments})"))
            draft.add_last(f"def {name}(self, {arguments}): return {ast.unparse(part)}")


@rewriting
def literals_as_constants(draft: Draft) -> None:
    """Each literal gets its own constant."""
    name = draft.random.choice(["NUMBER", "MAX", "number"])
    for k, literal in enumerate(list(numbers(draft.model))):
        draft.add_to_module(f"{name}_{k} = {literal.value}")
        draft.substitute(literal, expression(f"{name}_{k}"))


@rewriting
def literals_as_parameters(draft: Draft) -> None:
    """Each literal of a guard, a bound or a fixed duration gets its own parameter."""
    fixed = [duration for duration in draft.durations if not isinstance(duration.value, ast.Lambda)]
    literals = [(literal, "") for literal in numbers(*fixed)]
    literals += [(literal, "self.") for literal in numbers(*calls(draft.model, "when", "within"))]

    draft.add_to_module("from conclave import Param")
    for k, (literal, owner) in enumerate(literals):
        draft.add_first(f"number_{k} = Param({literal.value})")
        draft.substitute(literal, expression(f"{owner}number_{k}"))


@rewriting
def parameters_as_constants(draft: Draft) -> None:
    own = _own_names(draft)
    for name, line in draft.declarations.items():
        if name in own and _is_plain_number(line.value):
            value = draft.parameters.pop(name, line.value.args[0].value)
            draft.substitute(line)
            draft.add_to_module(f"THE_{name.upper()} = {value}")
            for use in draft.uses(name):
                draft.substitute(use, expression(f"THE_{name.upper()}"))


def _is_plain_number(declared: ast.expr) -> bool:
    if not is_call(declared, "Param") or any(word.arg == "per" for word in declared.keywords):
        return False
    return bool(declared.args) and declared.args[0] in numbers(declared)


@rewriting
def unused_declarations(draft: Draft) -> None:
    """A limit: any ``Timer`` makes time discrete."""
    draft.add_to_module("from conclave import Counter, Param, Range, Var")
    size = draft.random.randint(2, 5)
    draft.add_first(f"Unused = Range({size})")
    draft.add_first(f"max_unused = Param({size})")
    draft.add_first("UnusedCounter = Counter(spread=1)")
    draft.add_first("unused = Var(int)")
    draft.add_last("def unused_bound(self): return self.unused < self.max_unused")
    for name, line in draft.declarations.items():
        if is_call(line.value, "Network"):
            draft.add_last(f"def unused_bound_on_{name}(self): return self.{name}.count(0, 1) < 1")


@rewriting
def unused_network(draft: Draft) -> None:
    draft.add_to_module("from conclave import Network, receive")
    draft.add_last(f"unused_net = Network({draft.node_type}, carries=None)")
    draft.add_last("@receive(unused_net)\ndef on_unused(self, i, sender, message): pass")


@rewriting
def other_order(draft: Draft) -> None:
    """Reverse the methods and the variables, except those to which the body of the class refers."""
    members = {method.name: method for method in draft.methods}
    members |= {name: line for name, line in draft.declarations.items() if is_call(line.value, "Var", "Map")}
    for name, line in reversed(members.items()):
        if not any(isinstance(use, ast.Name) and isinstance(use.ctx, ast.Load) for use in draft.uses(name)):
            draft.model.body.remove(line)
            draft.model.body.append(line)
