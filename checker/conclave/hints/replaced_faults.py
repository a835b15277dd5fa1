"""A lint that needs no search, so that it comes with the answer of every engine."""

from collections.abc import Iterator

from conclave.language.classes.bytecode import is_user_class
from conclave.language.classes.overriding import suppressed_steps
from conclave.language.model import Model
from conclave.language.rules import RuleKind


def faults_without_super(model: Model) -> Iterator[str]:
    """Yield a note for each override of a built-in fault that never calls it, and so loses its effect."""
    faults = {rule.name for rule in model.rules if rule.kind is RuleKind.FAULT and rule.function is not None}
    for replacement in suppressed_steps(type(model)):
        name = replacement.name
        if name in faults and is_user_class(replacement.owner):
            problem = f"{name} does not call super().{name}(...)"
            hint = "; what a node loses is said in forget(i)" if name == "crash" else ""
            yield f"{problem}, and so no longer does what it does in all other models{hint}"
