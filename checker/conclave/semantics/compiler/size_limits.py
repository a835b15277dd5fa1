"""Rejects early a model that would take too long to compile, and suggests the largest size that would work.

``compile_limits`` first counts the rule instances and the size of a state. If one is too large, bisection finds a
parameter value that fits. It then meters the compilation (``meter.py``).
The limits count work and not seconds, so the outcome is the same on
every machine. ``too_many_initial`` is the corresponding test for the initial states of an explicit search.
"""

import math
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import TYPE_CHECKING, Any

from conclave.base.deadline import Deadline
from conclave.base.errors import ConclaveError, UsageError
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


@contextmanager
def compile_limits(model: Model, deadline: Deadline) -> Iterator[None]:
    """Raise ``UsageError`` if the model is too large, or if the block compiles for too long.

    If ``deadline`` has a time limit, the user is willing to wait that long, and only the size limits apply.
    """
    for rule in model.rules:
        steps = _count_instances(model, rule)
        if steps > MAX_INSTANCES:
            remedy = _remedy(model, lambda small: all(_count_instances(small, r) <= MAX_INSTANCES for r in small.rules))
            problem = f"the rule {rule.name} has {format_count(steps)} choices of its parameters, too many to compile"
            raise UsageError(f"{problem}; {remedy}")

    if _state_size(model) > MAX_STATE_SIZE:
        remedy = _remedy(model, lambda resized: _state_size(resized) <= MAX_STATE_SIZE)
        raise UsageError(
            f"a state has room for more than {format_count(MAX_STATE_SIZE)} numbers, too many to compile; {remedy}"
        )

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


def _is_enumerable(model: Model) -> bool:
    return count_initial(model) <= MAX_INITIAL or count_candidates(model) <= MAX_INITIAL


def require_enumerable_initial(model: Model) -> None:
    if problem := too_many_initial(model):
        raise UsageError(f"{problem}, or use --engine auto")


def too_many_initial(model: Model, with_remedy: bool = True) -> str:
    """Return a message with a remedy if the initial states are too many to enumerate, else an empty string."""
    if _is_enumerable(model):
        return ""

    problem = "there are more than ten million initial states, too many to search one by one"
    if not with_remedy:
        return problem
    return f"{problem}; {_remedy(model, _is_enumerable)}"


def _state_size(model: Model) -> int:
    """Return the number of integers in a state, counting queues at full capacity."""
    leaves = (leaf for value_type in model.variables.values() for leaf in value_type.leaves)
    return sum(leaf.capacity if isinstance(leaf, FifoLeaf) else 1 for leaf in leaves)


def _remedy(model: Model, fits: Callable[[Model], bool]) -> str:
    """Suggest the largest value of one parameter for which ``fits`` holds, found by bisection."""
    for name in sorted(_size_parameters(model), key=lambda name: name != "n"):
        low = 0
        high = int(model.parameters[name])
        while high - low > 1:
            middle = (low + high) // 2
            try:
                is_small = fits(_resized(model, name, middle))
            except ConclaveError:
                is_small = False
            if is_small:
                low = middle
            else:
                high = middle

        if low:
            return f"the largest {name} that would do is {name}={low}"
    return "choose smaller parameters"


def _size_parameters(model: Model) -> list[str]:
    return [name for name, value in model.parameters.items() if type(value) is int and value > 1]


def _resized(model: Model, name: str, size: int) -> Model:
    return type(model)(**{**model.parameters, name: size})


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
