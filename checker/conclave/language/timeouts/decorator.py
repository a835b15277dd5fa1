"""The decorator ``@timeout``."""

from collections.abc import Callable
from types import FunctionType
from typing import Any, overload

from conclave.base.annotations import signature_of
from conclave.language.classes.marks import RULE_MARK
from conclave.language.data.domains import Uniform
from conclave.language.diagnostics.source_positions import current_position, mistake_here
from conclave.language.rules import FIRST_NODE, Fair, rule


@overload
def timeout[F: Callable[..., Any]](function: F, /) -> F: ...
@overload
def timeout[F: Callable[..., Any]](
    *,
    after: Any = None,
    random: bool = False,
    fair: Fair = "strong",
    by: object = FIRST_NODE,
    prompt: bool = False,
    may_hang: bool = False,
    **parameters: Any,
) -> Callable[[F], F]: ...
def timeout(
    *bare: Any,
    after: Any = None,
    random: bool = False,
    fair: Fair = "strong",
    by: object = FIRST_NODE,
    prompt: bool = False,
    may_hang: bool = False,
    **parameters: Any,
) -> Any:
    """A step that a node takes when it has waited in vain. The guard says whether its timer runs.

    after: the duration, in any unit: a number, an expression of parameters, a range such as ``(150, 300)``, or
        ``lambda m, i:`` that gives one of these. The timer starts when its guard becomes true, and anew when it expires
        or ``restart_timer`` is called. It may expire from its shortest duration on, and must by its longest.
    random: the duration is drawn at random, so the timeout expires together with others only finitely often.
    fair, by, prompt, may_hang, parameters: as for ``rule``. With ``after``, leave out ``fair`` and ``prompt``.

    In a model without durations, a timeout expires when the rest of the model has halted, alone or together with those
    of other nodes. It is strongly fair by default, so that no timeout starves another.

    Expiring early is a fault, which the parameter ``early_timeouts`` bounds.

    Example, in a model::

        @timeout(i=Node, after=(150, 300))
        def step_down(self, i):
            when(self.leads[i])
            self.leads[i] = False
    """
    if bare and (len(bare) > 1 or parameters or not hasattr(bare[0], "__code__")):
        remedy = "write @timeout(i=Node, after=150), or @timeout(i=Election.Node, after=150)"
        raise mistake_here("@timeout takes its parameters by name", remedy)
    if not isinstance(random, bool):
        raise mistake_here(f"random={random!r} on a timeout", "write random=True, or give the parameter another name")

    position = current_position()

    def decorate[F: Callable[..., Any]](function: F) -> F:
        # A method may have a parameter of its own that is called ``after``.
        is_parameter = after is not None and callable(function) and "after" in signature_of(function).parameters
        declared = {**parameters, "after": after} if is_parameter else parameters
        duration = None if is_parameter else after
        if duration is not None:
            _check_duration(duration, declared, has_own_timing=prompt or fair not in ("weak", "strong"))

        marked = rule(fair=fair, by=by, prompt=prompt, may_hang=may_hang, **declared)(function)
        mark = getattr(marked, RULE_MARK)
        mark.is_timeout = True
        mark.is_random = random
        mark.after = duration
        mark.after_position = position
        return marked

    return decorate(bare[0]) if bare else decorate


def _check_duration(after: Any, parameters: dict[str, Any], has_own_timing: bool) -> None:
    """Check what can be said of ``after=`` before the parameters of the model are known."""
    if has_own_timing:
        raise mistake_here("a timeout with after= must expire by its longest duration", "leave out fair= and prompt=")

    keys = ["m", *(name for name, domain in parameters.items() if not isinstance(domain, Uniform))]
    function = f"after=lambda {', '.join(keys)}:"
    if isinstance(after, tuple | list) and any(isinstance(end, FunctionType) for end in after):
        raise mistake_here("an end of the range is a function", f"let one function give both: {function} (..., ...)")
    if isinstance(after, FunctionType):
        try:
            signature_of(after).bind(*keys)
        except TypeError:
            problem = "the duration is a function of the model and of the parameters of the timeout"
            raise mistake_here(problem, f"write {function} ...") from None
