"""What a verdict assumes of the network of programs."""

from collections.abc import Iterator

from conclave.programs.config import ProgramConfig
from conclave.programs.machine.peers import CONNECTS, has_link_faults
from conclave.programs.program import SharedDirectory


def describe_network(config: ProgramConfig) -> Iterator[str]:
    values = config.values
    has_tcp = CONNECTS in config.world.features
    if config.size > 1 and not values["late_starts"]:
        parties = ", parties first" if any(cls is not SharedDirectory for cls in config.classes[config.n :]) else ""
        yield f"all processes start in the first tick{parties} (see late_starts=)"
    if SharedDirectory in config.classes and has_link_faults(values):
        yield "no process is cut off from the shared directory"
    if has_tcp:
        yield "TCP has unlimited buffers, and what one process writes to another arrives whole and in order"
    if has_tcp and values["crashes"] and not has_link_faults(values):
        yield "the peers of a process that crashes are told at once (see partitions=)"
    if has_tcp and (has_link_faults(values) or values["losses"]):
        yield f"a connection that hangs is reset if more than {values['held_writes']} writes wait (see held_writes=)"
