"""``UnreliableLinks``: parameters for networks that lose, double and reorder. A mix-in for any model with networks."""

from __future__ import annotations

from typing import Any

from conclave.base.errors import UsageError
from conclave.language.initial_values import initial_values
from conclave.language.model import Model
from conclave.language.names_read import is_mentioned
from conclave.language.network import FIFO, Network
from conclave.language.params import Param


class NoEffect(UsageError):
    """A parameter is given that the model would not notice."""

    def __init__(self, parameter: str, message: str) -> None:
        super().__init__(parameter, message)
        self.parameter = parameter

    def __str__(self) -> str:
        return str(self.args[1])


class UnreliableLinks(Model):
    """Parameters for links that lose, duplicate and reorder messages.

    A model hands them to its network::

        net = Network(Node, carries=Message, capacity=4, order=UnreliableLinks.order,
                      losses=UnreliableLinks.losses, duplicates=UnreliableLinks.duplicates)

    The network brings the rules ``lose`` and ``duplicate`` along; at bounds of zero there are none. A value that no
    network and no rule takes notice of is refused.
    """

    losses = Param(0, "messages lost in a run", least=0, unlimited=True)
    duplicates = Param(0, "messages duplicated in a run", least=0, unlimited=True)
    order = Param(FIFO, "order in which the messages of a link arrive")

    def check_environment(self) -> None:
        """Refuse what would be reported as survived although it cannot happen."""
        for name, harmless in (("losses", 0), ("duplicates", 0), ("order", FIFO)):
            parameter = self.declared_parameters.get(name)
            if parameter is None or self.parameters[name] in (harmless, parameter.default):
                continue
            if not takes_notice(self, name, harmless):
                owner = type(self).__name__
                why = f"its network is not told: write Network(..., {name}={_mix_in(type(self))}.{name})"
                raise NoEffect(
                    name,
                    f"{name}={parameter.show(self.parameters[name])} has no effect on {owner}: "
                    + (why if self.networks else "it has no network"),
                )


def takes_notice(model: Model, name: str, other: Any) -> bool:
    """Whether a network or a method of a model's own would notice another value of a parameter."""
    return is_mentioned(type(model), name) or _declared(model) != _declared(model, **{name: other})


def _mix_in(cls: type) -> str:
    """What models of this kind call the class that has these parameters."""
    return next((base.__name__ for base in cls.__mro__ if base.__name__ == "Election"), UnreliableLinks.__name__)


def _declared(model: Model, **others: Any) -> list[Any]:
    """The variables and networks of a model, as they would be with other parameters."""
    known = {**model.parameters, **others}
    before, model.__dict__["parameters"] = model.parameters, known
    try:
        return [
            declared.links(known, model)
            if isinstance(declared, Network)
            else initial_values(declared.resolve(known, model), getattr(declared, "initial", None), model)
            for declared in model.declared_variables.values()
        ]
    except Exception:  # the model cannot do without the value
        return [object()]
    finally:
        model.__dict__["parameters"] = before
