"""``UnreliableLinks``: a mix-in with parameters for message loss, duplication and reordering."""

from conclave.base.errors import NoEffect
from conclave.language.classes.bytecode import declaration_dependencies
from conclave.language.classes.referenced_names import is_mentioned, names_in_user_code, reachable_names
from conclave.language.faults.asked_faults import is_asked_for, is_spent_by_own_step
from conclave.language.model import Model
from conclave.language.network import ANY, FIFO, NO_FAULTS
from conclave.language.params import Param


class UnreliableLinks(Model):
    """Parameters for links that lose, duplicate and reorder messages.

    Each network takes those for which it has no argument of its own, and adds the rules ``lose`` and ``duplicate``,
    unless their budgets are zero. A value that affects neither a network nor a fault is rejected.

    Example::

        class Ping(UnreliableLinks):
            net = Network(Range(2), carries=None)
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

    __faults_of_networks__ = True

    losses = Param(0, "messages lost in a run", least=0, unlimited=True)
    duplicates = Param(0, "messages duplicated in a run", least=0, unlimited=True)
    order = Param(FIFO, "order in which the messages of a link arrive")

    def check_environment(self) -> None:
        """Reject faults that cannot occur in this model, which would otherwise seem to tolerate them."""
        super().check_environment()
        for name, off in NO_FAULTS.items():
            if not is_asked_for(self, name, off) or _reaches_network(self, name) or is_spent_by_own_step(self, name):
                continue
            parameter = self.declared_parameters[name]
            problem = f"{name}={parameter.show(self.parameters[name])} has no effect on {type(self).__name__}"
            if self.networks:
                arguments = f"remove {name}= from the Network {' or '.join(self.networks)}"
                reason = f"each network has its own value: {arguments}, or give {name}={parameter.show(off)}"
            elif self.parameters[name] == parameter.default or _depends_on_parameter(self, name):
                continue  # No message is sent that it could affect, and no verdict claims it.
            else:
                reason = "it has no network"
            raise NoEffect(name, f"{problem}: {reason}", "no network takes these parameters")


def _reaches_network(model: Model, name: str) -> bool:
    """Return whether a network has the value of the parameter, or a fault that it computes from that."""
    for network, links in model.networks.items():
        value = ANY if name == "order" and links.overtakes else getattr(links, name)
        is_computed = name in declaration_dependencies(getattr(model.declared_variables[network], name))
        if value == model.parameters[name] or (value != NO_FAULTS[name] and is_computed):
            return True
    return False


def _depends_on_parameter(model: Model, name: str) -> bool:
    """Return whether a step or a declaration reads the parameter, as in a model that keeps its messages itself."""
    cls = type(model)
    is_read = is_mentioned(cls, name) or name in names_in_user_code(cls)
    is_read_by_step = is_read and name in reachable_names(cls, (*cls.rule_names, *cls.initial_names))
    return is_read_by_step or name in declaration_dependencies(list(model.declared_variables.values()))
