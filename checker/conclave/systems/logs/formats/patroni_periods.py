"""A stretch of the log of one member of Patroni, such as a promotion or a demotion."""

from dataclasses import dataclass

from conclave.systems.logs.format import LogEntry
from conclave.systems.logs.log_line import Line


@dataclass
class Period:
    """The lines in which a member says that it is in some state, and the next entry that shows it in another."""

    node: str
    entries: list[LogEntry]
    after: LogEntry | None = None

    @property
    def first(self) -> Line:
        return self.entries[0].line

    @property
    def last(self) -> Line:
        return self.entries[-1].line

    @property
    def seconds(self) -> float:
        return self.last.time - self.first.time

    @property
    def text(self) -> str:
        if self.first is self.last:
            return f"at {describe_line(self.first)}"
        minutes, seconds = divmod(int(self.seconds), 60)
        length = f"{minutes} min {seconds} s" if minutes >= 10 else f"{self.seconds:.1f} s"
        return f"for {length}, from {describe_line(self.first)} to {describe_line(self.last)}"


def describe_line(line: Line) -> str:
    return f"{line.when} ({line.location})"
