"""``UnreliableLinks``: a mix-in with parameters for message loss, duplication and reordering."""

from typing import Any

from conclave.base.errors import IdleParameter
from conclave.language.classes.referenced_names import is_mentioned, names_in_user_code
from conclave.language.data.domains import Domain
from conclave.language.data.initial_values import InitialValues, initial_values
from conclave.language.model import Model
from conclave.language.network import FIFO, Links, Network
from conclave.language.params import Param


class NoEffect(IdleParameter):
    """An idle parameter that suites and tables of faults may leave out. ``reason`` says briefly why."""

    def __init__(self, parameter: str, message: str, reason: str = "") -> None:
        super().__init__(parameter, message, reason)
        self.parameter = parameter
        self.reason = reason or message

    def __str__(self) -> str:
        return str(self.args[1])


class UnreliableLinks(Model):
    """Parameters for links that lose, duplicate and reorder messages.

    A model passes them to its network, which adds the rules ``lose`` and ``duplicate``, unless their budgets are zero.
    A value that affects neither a network nor a rule is rejected.

    Example::

        class Ping(UnreliableLinks):
            net = Network(Range(2), carries=None, duplicates=UnreliableLinks.duplicates)
            is_sent = Var(bool)
            received = Var(int)

            @rule
            def ping(self):
                when(not self.is_sent)
                self.is_sent = True
                self.net.send(0, 1, None)

            @receive(net)
            def on_ping(self, i, sender, message):
                self.received += 1

            @invariant
            def at_most_once(self):
                return self.received <= 1

        assert not check(Ping, duplicates=1).holds
    """

    losses = Param(0, "messages lost in a run", least=0, unlimited=True)
    duplicates = Param(0, "messages duplicated in a run", least=0, unlimited=True)
    order = Param(FIFO, "order in which the messages of a link arrive")

    def check_environment(self) -> None:
        """Reject faults that cannot occur in this model, which would otherwise seem to tolerate them."""
        for name, harmless in (("losses", 0), ("duplicates", 0), ("order", FIFO)):
            parameter = self.declared_parameters.get(name)
            if parameter is None or self.parameters[name] in (harmless, parameter.default):
                continue
            if not depends_on_parameter(self, name, harmless):
                owner = type(self).__name__
                problem = f"{name}={parameter.show(self.parameters[name])} has no effect on {owner}"
                reason = "it has no network"
                if self.networks:
                    reason = f"its network is not told: write Network(..., {name}={_mix_in_name(type(self))}.{name})"
                raise NoEffect(name, f"{problem}: {reason}", "no network takes these parameters")


def depends_on_parameter(model: Model, name: str, alternative: Any) -> bool:
    """Return whether a declaration or a method of the model distinguishes the parameter from ``alternative``."""
    if is_mentioned(type(model), name) or name in names_in_user_code(type(model)):
        return True
    return _resolved_declarations(model) != _resolved_declarations(model, **{name: alternative})


def _mix_in_name(cls: type) -> str:
    """Return the name of the base class through which ``cls`` refers to the link parameters."""
    return next((base.__name__ for base in cls.__mro__ if base.__name__ == "Election"), UnreliableLinks.__name__)


def _resolved_declarations(model: Model, **overrides: Any) -> list[object]:
    """Resolve the model's variables and networks with some parameters overridden."""
    parameters = {**model.parameters, **overrides}
    original = model.parameters

    # Declarations may be functions of the model, so the model itself must show the overrides.
    model.__dict__["parameters"] = parameters
    try:
        return [_resolved(declaration, model) for declaration in model.declared_variables.values()]
    except Exception:  # The overrides are invalid, so the result must equal no other.
        return [object()]
    finally:
        model.__dict__["parameters"] = original


def _resolved(declaration: Domain[Any], model: Model) -> Links | InitialValues:
    if isinstance(declaration, Network):
        return declaration.links(model.parameters, model)
    typ = declaration.resolve(model.parameters, model)
    return initial_values(typ, getattr(declaration, "initial", None), model)
