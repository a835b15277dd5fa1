"""The reference semantics of a crash while sending, which ``language/faults/partial_sends.py`` describes."""

from conclave.base.errors import Disabled
from conclave.language.classes.model_state import plain_value
from conclave.language.faults.partial_sends import crashing_node, last_sent_variables, network_cut_by
from conclave.language.model import Model, Rule
from conclave.language.steps import Step


def begin_step(model: Model, rule: Rule, step: Step) -> None:
    """Take a message of the last step back, or forget those that have left for good."""
    if (network := network_cut_by(model, rule)) is not None:
        _take_back(model, network, step)
        return

    crashing = crashing_node(rule, step.arguments)
    for name, network in last_sent_variables(model).items():
        nodes = model.networks[network].node
        for source, row in zip(nodes, plain_value(model, name), strict=True):
            if source != crashing and any(row):
                getattr(model, name)[source].place().write(((),) * len(row))


def _take_back(model: Model, network: str, step: Step) -> None:
    source, target, *slot = (argument.value for argument in step.arguments)
    links = model.networks[network]
    link = getattr(model, network).queue(source, target)
    last_sent = getattr(model, links.last_sent)[source][target]

    messages = sorted(last_sent.plain, key=links.carries.sort_key()) if slot else last_sent.plain
    from_end = slot[0] if slot else 0
    if from_end >= len(messages):
        raise Disabled
    message = messages[-1 - from_end]
    if message not in link.plain:
        raise Disabled

    for view in (link, last_sent):
        last = max(k for k, other in enumerate(view.plain) if other == message)
        view.place().write(view.plain[:last] + view.plain[last + 1 :])
