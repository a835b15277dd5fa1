"""Rejects a model that is too large to compile, or whose initial states are too many to list.

``compile_limits`` first counts the rule instances and the size of a state, and then meters the compilation
(``meter.py``). The limits count work and not seconds, so the outcome is the same on every machine.
"""

import math
from collections.abc import Iterator
from contextlib import contextmanager
from typing import TYPE_CHECKING, Any

from conclave.base.deadline import Deadline
from conclave.base.errors import UsageError
from conclave.base.numerals import format_count
from conclave.language.classes.model_state import FEW_COMBINATIONS
from conclave.language.data.ever_sent import SentSetType
from conclave.language.data.types import FifoLeaf
from conclave.language.model import Model, Rule
from conclave.language.network import Order
from conclave.semantics.compiler.meter import Meter, metered
from conclave.semantics.transitions.system import MAX_INITIAL, count_initial

if TYPE_CHECKING:
    from conclave.semantics.compiler.initial_candidates import Candidates

MAX_INSTANCES = 250_000
"""Limit on the instances of one rule."""

MAX_STATE_SIZE = 1_000_000
"""Limit on the integers in a state, counting queues at full capacity."""

MAX_COMPILE_WORK = 8_000_000
"""Limit on the work of the compiler, unless the user has set a time limit. A fast core does it in a minute."""

TOO_MANY_INITIAL = "there are more than ten million initial states, too many to search one by one"


@contextmanager
def compile_limits(model: Model, deadline: Deadline) -> Iterator[None]:
    """Raise ``UsageError`` if the model is too large, or if the block compiles for too long.

    If ``deadline`` has a time limit, the user is willing to wait that long, and only the size limits apply.
    """
    for rule in model.rules:
        steps = _count_instances(model, rule)
        if steps > MAX_INSTANCES:
            problem = f"the rule {rule.name} has {format_count(steps)} choices of its parameters, too many to compile"
            raise UsageError(f"{problem}; give the rule fewer or smaller parameters")

    if _state_size(model) > MAX_STATE_SIZE:
        problem = f"a state has room for more than {format_count(MAX_STATE_SIZE)} numbers, too many to compile"
        raise UsageError(f"{problem}; choose smaller parameters, or give links less capacity")

    if deadline.seconds is not None:
        yield
        return

    with metered(Meter(MAX_COMPILE_WORK, _refuse_more_work)):
        yield


def _refuse_more_work() -> None:
    raise UsageError("the model is too large to compile: choose smaller parameters, or wait for it with --seconds")


def initial_candidates(model: Model) -> "Candidates | None":
    """Return the initial values that remain after a first test of the initial conditions, if that test pays off."""
    if not model.initial_names or count_initial(model) <= FEW_COMBINATIONS:
        return None
    from conclave.semantics.compiler.initial_candidates import all_candidates

    return all_candidates(model)


def count_candidates(model: Model) -> int:
    """Return how many initial values a search has to list."""
    candidates = initial_candidates(model)
    return count_initial(model) if candidates is None else len(candidates)


def too_many_initial(model: Model) -> bool:
    return count_initial(model) > MAX_INITIAL and count_candidates(model) > MAX_INITIAL


def require_enumerable_initial(model: Model) -> None:
    if too_many_initial(model):
        raise UsageError(f"{TOO_MANY_INITIAL}; choose smaller parameters, or use --engine auto")


def _state_size(model: Model) -> int:
    """Return the number of integers in a state, counting queues at full capacity."""
    leaves = (leaf for value_type in model.variables.values() for leaf in value_type.leaves)
    return sum(leaf.capacity if isinstance(leaf, FifoLeaf) else 1 for leaf in leaves)


def _count_instances(model: Model, rule: Rule) -> int:
    """Return the number of instances of a rule. A rule that receives has one for each link or slot."""
    choices = math.prod(parameter.type.size for parameter in rule.parameters)
    if rule.network is None:
        return choices

    links = model.networks[rule.network]
    link: Any = links.link
    if isinstance(link, SentSetType):
        slots = len(link.keys)
    elif links.order is Order.ANY:
        slots = links.capacity
    else:
        slots = 1
    return choices * slots * links.node.size**2
