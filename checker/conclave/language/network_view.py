"""The view through which a rule uses a network."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from conclave.base.errors import ModelFault, ModelMistake
from conclave.language.network import Order
from conclave.language.sizes import Overflow
from conclave.language.steps import Message
from conclave.language.values import CollectionView, Slot, to_plain, to_view

if TYPE_CHECKING:
    from conclave.language.model import Model


def monotonic_query_error(network: str, operation: str) -> tuple[str, str]:
    """Return the problem and the remedy for a query about the contents of a monotonic link."""
    return (
        f"self.{network}.{operation}: {network} loses, duplicates and reorders messages without bound, "
        "so that nothing can be said of what is on its way",
        "note in variables what the model has to know, or give duplicates= a number",
    )


class NetworkView:
    """The operations of ``Network`` on the links of one state."""

    def __init__(self, model: Model, name: str, slot: Slot) -> None:
        self._model = model
        self._name = name
        self._links = model.networks[name]
        self._slot = slot

    def queue(self, source: Any, target: Any) -> CollectionView:
        """Return a mutable view of the link from ``source`` to ``target``."""
        link: CollectionView = to_view(self._links.type, self._slot.read(), self._slot)[source][target]
        return link

    def send(self, source: Any, target: Any, message: Any) -> None:
        """Put ``message`` in transit, or drop it if ``target`` is down or unreachable."""
        plain = to_plain(self._links.carries, message)
        queue: Any = self.queue(source, target)
        if not self._links.has_link(source, target):
            raise ModelFault(self._links.missing_link_message(self._name))
        arrives = self._model.gets_through(source, target)
        self._model._sent.append(Message(self._name, source, target, plain, vanished=not arrives))
        if arrives and self._links.is_monotonic:
            queue.place().write(queue.type.with_message(queue.plain, plain))
        elif arrives:
            if len(queue) >= self._links.capacity:
                assert self._links.bound is not None
                link = f"the link from {self._links.node.show(source)} to {self._links.node.show(target)}"
                problem = f"{link} is full: {self._name} has capacity {self._links.capacity}"
                raise Overflow(problem, self._links.bound, len(queue) + 1)
            put = queue.append if self._links.order is Order.FIFO else queue.add
            put(to_view(self._links.carries, plain))

    def between(self, source: Any, target: Any) -> Any:
        self._reject_monotonic("between")
        queue = self.queue(source, target)
        return to_view(queue.type, queue.plain)

    def count(self, source: Any, target: Any) -> int:
        self._reject_monotonic("count")
        return len(self.queue(source, target).plain)

    def _reject_monotonic(self, operation: str) -> None:
        if self._links.is_monotonic:
            raise ModelMistake(*monotonic_query_error(self._name, operation))

    def drop(self, source: Any, target: Any) -> None:
        self.queue(source, target).place().write(())
