"""Proof hints for every number of nodes: lemmas (auxiliary invariants) and measures (ranking functions).

The decorators only mark a method, and the engine asks here which marks apply to a property. ``ever`` and ``counted``
never run in Python: the translation for every n recognizes their calls.
"""

import difflib
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence, Set
from typing import Any, NamedTuple, overload

from conclave.base.errors import ModelMistake
from conclave.language.classes.marks import END_LEMMA, LEMMA, MEASURE, mark_value, marked_names, put_mark
from conclave.language.classes.referenced_names import reachable_names
from conclave.language.diagnostics.source_positions import mistake_here, position_of
from conclave.language.model import Model
from conclave.language.properties import SUPERSEDED


@overload
def lemma[F: Callable[..., bool]](function: F) -> F: ...
@overload
def lemma[F: Callable[..., bool]](*, proves: str | Sequence[str], at_end: bool = False) -> Callable[[F], F]: ...
def lemma(function: Any = None, *more: Any, proves: str | Sequence[str] = (), at_end: bool = False) -> Any:
    """Mark a Boolean method as an auxiliary invariant for proofs.

    A proof for every number of nodes (``--engine every-n``) can use the lemma after proving it. Otherwise it is checked
    only if it is requested by name; use ``@invariant`` for a property that is always checked.

    proves: the name of a property, or several. Only their proofs use the lemma; by default, all do.
    at_end: it need hold only in the states in which a run may end; this needs ``proves``. Only proofs for every number
        of nodes use such a lemma, and it may follow from those that are declared before it.

    Example, in a model::

        @lemma(proves="uniqueness")
        def one_seat(self):
            return all(i == j for i in self.Node for j in self.Node if self.leads[i] and self.leads[j])
    """
    if function is not None and (more or proves or at_end or not hasattr(function, "__code__")):
        raise mistake_here("@lemma is put on a method", 'write @lemma, or @lemma(proves="termination")')

    names = (proves,) if isinstance(proves, str) else proves
    if not isinstance(names, tuple | list) or not all(isinstance(name, str) for name in names):
        raise mistake_here(f"proves={proves!r} names no property", 'write @lemma(proves="termination")')
    if at_end and not names:
        raise mistake_here("a lemma with at_end names no property", 'write @lemma(proves="termination", at_end=True)')

    def decorate[F: Callable[..., bool]](function: F) -> F:
        return put_mark(function, END_LEMMA if at_end else LEMMA, tuple(names))

    return decorate if function is None else decorate(function)


def lemmas_for(model: Model, property_name: str, kind: str = LEMMA) -> list[str]:
    """Return the names of the lemmas that a proof of the property may use. ``kind`` may be ``END_LEMMA``."""
    property_name = property_name.removesuffix(SUPERSEDED)
    targets = {property_name}
    if property_name == "recovery" and not has_dedicated_lemma(model, property_name):
        targets = {"termination", "agreement"}  # if all runs end, these two imply recovery
    return [name for name, proves in _lemma_targets(model, kind) if not proves or targets.intersection(proves)]


def needs_history(model: Model, lemma_name: str) -> bool:
    """Return whether a lemma uses a history, judging by the names in it and in the methods that it calls."""
    return ever.__name__ in reachable_names(type(model), (lemma_name,)) or needs_tally(model, lemma_name)


def needs_tally(model: Model, lemma_name: str) -> bool:
    """Return whether a lemma uses the function ``counted``, and not merely a variable of this name."""
    if counted.__name__ not in reachable_names(type(model), (lemma_name,)):
        return False
    return (
        not hasattr(type(model), counted.__name__) or counted.__name__ in getattr(type(model), lemma_name).__globals__
    )


def has_dedicated_lemma(model: Model, property_name: str) -> bool:
    return any(property_name in proves for kind in (LEMMA, END_LEMMA) for _, proves in _lemma_targets(model, kind))


def check_lemma_targets(model: Model, properties: Collection[str]) -> None:
    for name, proves in (*_lemma_targets(model, LEMMA), *_lemma_targets(model, END_LEMMA)):
        for property_name in proves:
            if property_name not in properties:
                close = difflib.get_close_matches(property_name, properties, n=1)
                remedy = f"did you mean {close[0]!r}?" if close else f"there are {', '.join(properties)}"
                position = position_of(getattr(type(model), name))
                raise ModelMistake(f"the lemma {name} proves {property_name!r}, which is no property", remedy, position)


def _lemma_targets(model: Model, kind: str) -> Iterator[tuple[str, Sequence[str]]]:
    return ((name, mark_value(type(model), name)) for name in marked_names(type(model), kind))


class MeasureOptions(NamedTuple):
    """The arguments of ``measure``."""

    in_order: bool = False
    reverse: bool = False
    lowered_by: str | None = None


@overload
def measure[G: Callable[..., int]](function: G, /) -> G: ...
@overload
def measure[G: Callable[..., int]](
    *, in_order: bool = False, reverse: bool = False, lowered_by: str | None = None
) -> Callable[[G], G]: ...
def measure(*bare: Any, in_order: bool = False, reverse: bool = False, lowered_by: str | None = None) -> Any:
    """Mark a method of nodes, Boolean or numeric, as a ranking function for termination proofs.

    To prove a temporal property such as ``termination`` for every number of nodes, Conclave shows that each step
    decreases a measure for some nodes and increases it for none. Several measures are ordered lexicographically: a step
    that decreases one may increase those that are declared after it.

    in_order: the nodes of the first argument are ordered lexicographically too: a step that decreases the measure of
        one node may increase it for higher nodes.
    reverse: with ``in_order``, the step may increase it for lower nodes instead.
    lowered_by: the name of a strongly fair rule of one node that makes this Boolean measure false. That rule cannot be
        enabled infinitely often for a node whose measure is true, so steps in such states need not decrease a measure.

    Example, in a model::

        claims = ("termination",)

        @measure
        def may_still_take(self, i):
            return not self.leads[i]
    """
    options = MeasureOptions(bool(in_order), bool(reverse), lowered_by)
    if bare and (len(bare) > 1 or any(options) or not hasattr(bare[0], "__code__")):
        raise mistake_here("@measure is put on a method", "write @measure, or @measure(in_order=True)")
    if reverse and not in_order:
        raise mistake_here("this measure has no order to reverse", "write @measure(in_order=True, reverse=True)")
    if lowered_by is not None and not isinstance(lowered_by, str):
        raise mistake_here("lowered_by is the name of a rule", 'write @measure(lowered_by="time_out")')

    def decorate[G: Callable[..., int]](function: G) -> G:
        if in_order and function.__code__.co_argcount < 2:
            raise mistake_here(f"{function.__name__} has no node to compare in order", "write def left(self, i): ...")
        return put_mark(function, MEASURE, options)

    return decorate(bare[0]) if bare else decorate


def ever(*values: Any) -> Iterable[Any]:
    """All values except None that a node's variable has held so far: ``for vote in ever(self.vote[i])``.

    With several variables, each value is a record of what they held simultaneously, as in ``vote.term`` and
    ``vote.voted_for`` for ``vote in ever(self.term[i], self.voted_for[i])``. Only proofs for every number of nodes keep
    this history.

    ``ever(self.net.between(i, j))`` is the set of the messages that were ever in transit from ``i`` to ``j``. It lacks
    those that were sent while ``j`` was down or unreachable.

    values: one or more variables of a node, or a link.

    Example, in a model::

        vote = Map(Node, Optional(Node))

        @rule(i=Node, j=Node)
        def vote_for(self, i, j):
            when(self.vote[i] is None)
            self.vote[i] = j

        @lemma
        def votes_once(self):
            return all(vote == self.vote[i] for i in self.Node for vote in ever(self.vote[i]))
    """
    raise ModelMistake("ever(...) is about earlier states, which a state does not store", "use --engine every-n")


def counted(number: int) -> Set[int]:
    """The nodes for which a number was raised by 1 since it was last set: ``counted(self.count[i])``.

    A step counts the sender of its message, or else its second node. Setting the number to 1 counts ``i`` itself. Only
    proofs for every number of nodes keep this set.

    number: a variable of a node, which the rules only raise, reset and compare. Use it in a lemma for an invariant.

    Example, in a model::

        vote = Map(Node, Optional(Node))
        votes = Map(Node, Range(Election.n + 1))
        take = None

        @rule(i=Node, j=Node)
        def count_vote(self, i, j):
            when(self.vote[j] is None)
            self.vote[j] = i
            self.votes[i] += 1

        def is_leader(self, i):
            return self.votes[i] > self.n // 2

        @lemma
        def counts_its_voters(self):
            return all(self.vote[j] == i for i in self.Node for j in counted(self.votes[i]))
    """
    raise ModelMistake("counted(...) is about earlier steps, which a state does not store", "use --engine every-n")
