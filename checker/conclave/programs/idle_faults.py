"""Finds the faults that were asked for and could never happen, so that no verdict seems to cover them."""

from collections.abc import Iterator

from conclave.language.diagnostics.warnings import ModelWarning, warn
from conclave.language.faults.links import NoEffect
from conclave.language.network import ANY
from conclave.programs.config import ProgramConfig
from conclave.programs.machine.peers import CONNECTS
from conclave.programs.model import ProgramSystem
from conclave.runs.verdict import Outcome, Run


def reject_idle_faults(result: Run) -> Run:
    """Raise ``NoEffect`` if all holds under a fault that can never happen. Beside a violation, that is a warning."""
    model = result.model
    assert isinstance(model, ProgramSystem)
    outcomes = {verdict.outcome for verdict in result.verdicts}
    if Outcome.HOLDS not in outcomes or result.figures is None or not result.figures.complete:
        return result

    for name, reason in _idle_faults(ProgramConfig.of(model._tables.behavior.config, model._constants.world)):
        parameter = model.declared_parameters[name]
        if parameter is not ProgramSystem.declared_parameters[name]:  # the class has it for its own purposes
            continue
        problem = f"{name}={parameter.show(model.parameters[name])} has no effect on {type(model).__name__}: {reason}"
        if outcomes <= {Outcome.HOLDS, Outcome.UNKNOWN}:
            raise NoEffect(name, problem)
        warn(model, ModelWarning("no effect", problem, "leave it out"))
    return result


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
        names = "partitions", "broken_links", "cut_links", "losses", "delays"
        reasons |= dict.fromkeys(names, "no process sends anything")
    if not values["crashes"] and not any(limit for _, limit in config.party_crash_limits()):
        reasons["restarts"] = "no process crashes without crashes="

    for name, reason in reasons.items():
        is_on = values[name] is ANY if name == "order" else values[name] != 0
        if is_on:
            yield name, reason
