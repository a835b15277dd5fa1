"""All outcomes of functions that run in a single process, found without compiling a model."""

from contextlib import suppress
from dataclasses import replace
from textwrap import dedent, indent

from conclave.loading.find_model import find_model
from conclave.systems.actors.process import ActorEvent, EventKind
from conclave.systems.actors.sandbox import Retuned, without_collector
from conclave.systems.programs.behavior import ProgramBehavior, new_modules
from conclave.systems.programs.machine.packets import Alarm
from conclave.systems.programs.world import World

CHECK = """
from conclave import Param, Program
class Node(Program):
    claims = ()
    case = Param(0)
    def main(self):
        if self.case:
            import cases
            self.result = repr(getattr(cases, f"case_{self.case}")())
"""


def functions(bodies):
    """Return the source of ``case_1``, ``case_2``, ... with these bodies."""
    return "".join(f"def case_{k}():\n{indent(dedent(body), '    ')}\n" for k, body in enumerate(bodies, 1))


class Cases:
    """The functions of a module. Each gets a world of its own, and all share the libraries."""

    def __init__(self, directory, source):
        (directory / "cases.py").write_text(source)
        (directory / "node.py").write_text(CHECK)
        self._config = find_model(str(directory / "node.py"))(n=1)._tables.behavior.config
        self._modules = new_modules(self._config)
        self.world = None

    def outcomes(self, number, **parameters):
        """Return what ``case_<number>`` can return, as text, or the exception that it can end with."""
        values = {**self._config.values, "case": number, **parameters}
        self.world = World(values)
        config = replace(self._config, values=values, world=self.world)
        while True:
            with suppress(Retuned), without_collector():
                return self._explore(ProgramBehavior(config, [False], self._modules), values["preemptions"])

    def _explore(self, behavior, preemptions):
        results = set()
        queue = [(behavior.unstarted[0], 0, preemptions)]
        seen = set(queue)
        for local, now, left in queue:  # the list grows during the loop
            event = ActorEvent(EventKind.START)
            if local.is_running:
                event = ActorEvent(EventKind.TIMEOUT, Alarm.wait, now=now)

            for is_struck in range(1 + bool(left)):
                for outcome in behavior.step(local, event._replace(unreachable=is_struck << 1)).outcomes:
                    if outcome.failure is not None:
                        results.add(outcome.failure.problem)
                    elif Alarm.wait not in outcome.after.timers:
                        results.add(getattr(behavior.live(outcome.after).actor, "result", "never returns"))
                    else:
                        wait = dict(outcome.ticks).get(Alarm.wait, 0)
                        entry = outcome.after, wait + now * self.world.is_absolute, left - is_struck
                        if entry not in seen:
                            seen.add(entry)
                            queue.append(entry)
        return results
