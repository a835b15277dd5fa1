"""Finds the faults that were asked for and could never happen, so that no verdict seems to cover them."""

from collections.abc import Iterator

from conclave.base.errors import NoEffect
from conclave.language.diagnostics.warnings import NO_EFFECT, ModelWarning, warn
from conclave.language.network import ANY
from conclave.semantics.results.verdict import Outcome, Run
from conclave.systems.programs import departures
from conclave.systems.programs.config import ProgramConfig
from conclave.systems.programs.machine.peers import CONNECTS
from conclave.systems.programs.machine.traits import SKEWED
from conclave.systems.programs.model import ProgramSystem
from conclave.systems.programs.program import Program
from conclave.systems.programs.world import World


def reject_idle_faults(result: Run) -> Run:
    """Raise ``NoEffect`` if all holds under a fault that can never happen. Beside a violation, that is a warning."""
    model = result.model
    assert isinstance(model, ProgramSystem)
    outcomes = {verdict.outcome for verdict in result.verdicts}
    if Outcome.HOLDS not in outcomes or not result.is_complete:
        return result

    for name, reason in _idle_faults(ProgramConfig.of(model._tables.behavior.config, model._constants.world)):
        parameter = model.declared_parameters[name]
        if parameter is not ProgramSystem.declared_parameters[name]:  # the class has it for its own purposes
            continue
        problem = f"{name}={parameter.show(model.parameters[name])} has no effect on {type(model).__name__}: {reason}"
        if outcomes <= {Outcome.HOLDS, Outcome.UNKNOWN}:
            raise NoEffect(name, problem, reason)
        # A warning is enough: the fault cannot occur, so no run is missing, and the check fails anyway.
        warn(model, ModelWarning(NO_EFFECT, problem, "leave it out", parameter=name))
    return result


def unnoticed_faults(world: World, n: int) -> dict[str, str]:
    """Return the faults that nothing would have noticed of what the programs have done so far, with the reasons."""
    reasons: dict[str, str] = {}
    if "udp" not in world.features:
        reasons |= dict.fromkeys(("duplicates", "order"), "no process has used UDP")
    if not any(member < n for binders in world.bound_ports("tcp").values() for member, _ in binders):
        reasons["wrong_suspicions"] = "no node has listened on a TCP port"
    if not world.features & {CONNECTS, "udp"}:
        names = "partitions", "broken_links", "cut_links", "losses", "duplicates", "order", "wrong_suspicions"
        reasons |= dict.fromkeys(names, "no process has used the network")
    if not world.features & {"tcp", "udp"}:  # the calls on a shared directory can be slow, too
        reasons["delays"] = "no process has used the network"

    # Where a program relies on the absence of these two, the assumptions of its verdicts name them.
    if SKEWED not in world.features and departures.CLOCKS_AGREE not in world.assumptions:
        reasons["skew"] = "no process has read the wall clock"
    if world.assumptions.isdisjoint((departures.NO_PREEMPTION, departures.PREEMPTION_POINTS)):
        reasons["preemptions"] = "no process has started a thread"
    return reasons


def _idle_faults(config: ProgramConfig) -> Iterator[tuple[str, str]]:
    """Yield each fault that is switched on and can never happen, with the reason."""
    values = config.values
    protocols = config.world.features & {CONNECTS, "udp"}
    reasons: dict[str, str] = {}

    if config.size == 1:
        reasons |= dict.fromkeys(("partitions", "broken_links", "cut_links"), "there is only one process")
    if "udp" not in protocols:
        reasons |= dict.fromkeys(("duplicates", "order"), "it applies to UDP, and no process sends a datagram")
    if CONNECTS not in protocols:
        reasons["wrong_suspicions"] = "it refuses TCP connections, and no process opens one"
    if not protocols:
        names = "partitions", "broken_links", "cut_links", "losses"
        reasons |= dict.fromkeys(names, "no process sends anything")
    if not config.world.features & {"tcp", "udp"}:  # the calls on a shared directory can be slow, too
        reasons["delays"] = "no process sends anything"
    if not issubclass(config.classes[0], Program):
        reasons["sigterms"] = "the nodes are no programs"
    may_go_down = values["crashes"] or config.setting("sigterms")
    if not may_go_down and not any(limit for _, limit in config.party_crash_limits()):
        reasons["restarts"] = "no process crashes without crashes="

    for name, reason in reasons.items():
        is_on = values[name] is ANY if name == "order" else values.get(name, 0) != 0
        if is_on:
            yield name, reason
