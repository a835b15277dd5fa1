"""The part of Python's abstract grammar that ``lowering.py`` understands.

A new Python may add a node, add a field to a node, or make a field optional. Lowering would then overlook a part of the
program, so it first asks ``is_understood``, and refuses whatever is not listed here.
"""

import ast

_WITHOUT_FIELDS = """
    Pass Break Continue Load Store Del And Or Not UAdd USub Invert
    Add Sub Mult MatMult Div FloorDiv Mod Pow BitAnd BitOr BitXor LShift RShift Eq NotEq Lt LtE Gt GtE In NotIn Is IsNot
"""

_WITH_FIELDS = {
    # Functions.
    "FunctionDef": "name args body decorator_list returns? type_comment? type_params",
    "Lambda": "args body",
    "arguments": "posonlyargs args vararg? kwonlyargs kw_defaults kwarg? defaults",
    "arg": "arg annotation? type_comment?",
    "TypeVar": "name bound? default_value?",
    "TypeVarTuple": "name default_value?",
    "ParamSpec": "name default_value?",
    # Statements.
    "Assign": "targets value type_comment?",
    "AnnAssign": "target annotation value? simple",
    "AugAssign": "target op value",
    "Delete": "targets",
    "Expr": "value",
    "If": "test body orelse",
    "For": "target iter body orelse type_comment?",
    "While": "test body orelse",
    "Return": "value?",
    "Raise": "exc? cause?",
    "Assert": "test msg?",
    "Nonlocal": "names",
    # Patterns.
    "Match": "subject cases",
    "match_case": "pattern guard? body",
    "MatchValue": "value",
    "MatchSingleton": "value?",
    "MatchAs": "pattern? name?",
    "MatchOr": "patterns",
    "MatchSequence": "patterns",
    "MatchStar": "name?",
    "MatchMapping": "keys patterns rest?",
    "MatchClass": "cls patterns kwd_attrs kwd_patterns",
    # Expressions.
    "Constant": "value? kind?",
    "Name": "id ctx",
    "Attribute": "value attr ctx",
    "Subscript": "value slice ctx",
    "Slice": "lower? upper? step?",
    "Starred": "value ctx",
    "Tuple": "elts ctx",
    "List": "elts ctx",
    "Set": "elts",
    "Dict": "keys values",
    "JoinedStr": "values",
    "FormattedValue": "value conversion format_spec?",
    "UnaryOp": "op operand",
    "BinOp": "left op right",
    "BoolOp": "op values",
    "Compare": "left ops comparators",
    "IfExp": "test body orelse",
    "NamedExpr": "target value",
    "Call": "func args keywords",
    "keyword": "arg? value",
    "GeneratorExp": "elt generators",
    "ListComp": "elt generators",
    "SetComp": "elt generators",
    "DictComp": "key value? generators",
    "comprehension": "target iter ifs",
}

FIELDS = {
    name: {field.removesuffix("?"): field.endswith("?") for field in fields.split()}
    for name, fields in (dict.fromkeys(_WITHOUT_FIELDS.split(), "") | _WITH_FIELDS).items()
}
"""For the name of each node, its fields, and whether each may be None. Any other field must be empty."""


def is_understood(node: ast.AST) -> bool:
    """Return whether a node is listed, with its parts. Its statements, expressions and patterns are not examined."""
    fields = FIELDS.get(type(node).__name__)
    if fields is None:
        return False

    for name, value in ast.iter_fields(node):
        is_as_listed = (fields[name] or value is not None) if name in fields else not value
        if not is_as_listed:
            return False
    children = ast.iter_child_nodes(node)
    return all(isinstance(child, ast.stmt | ast.expr | ast.pattern) or is_understood(child) for child in children)
