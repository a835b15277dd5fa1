"""Finds the steps in which a node discards an identity, as in an election on a ring."""

from conclave.language.data.types import RecordType
from conclave.language.election import identities_of
from conclave.language.model import Model, RuleAction
from conclave.semantics.interpreter.interpreter import Message
from conclave.semantics.traces.shown_variables import WordedType, carries_identities, shown_content_type
from conclave.semantics.traces.trace import TraceStep


def discarded_identity(model: Model, step: TraceStep) -> int | None:
    """Return the identity that a step receives and discards, since the node has a larger one.

    The message is that number, or has it in a field ``identity``. The step has no effect, or sends the node's own.
    """
    identities = identities_of(model, step.before)
    received = step.received
    if received is None or step.rule.action is not RuleAction.METHOD or step.state is None:
        return None
    if type(received.target) is not int or received.target not in range(len(identities)):
        return None

    own = identities[received.target]
    identity = _carried_identity(model, received)
    if identity is None or identity not in identities or identity >= own:
        return None
    sent = [_carried_identity(model, message) for message in step.sent if message.network == received.network]
    return identity if sent == [own] or not (sent or step.changes) else None


def _carried_identity(model: Model, message: Message) -> int | None:
    typ = model.networks[message.network].carries
    if type(typ) is RecordType:
        carried: int | None = dict(zip(typ.names, message.content, strict=True)).get("identity")
        return carried
    is_worded = isinstance(shown_content_type(model, message.network), WordedType)
    return message.content if is_worded or carries_identities(model, message.network) else None
