"""Runs programs once, without faults and with the first option of each choice, and shows what they hold afterwards."""

from conclave.loading.find_model import find_model
from conclave.systems.actors.binding import rebind
from conclave.systems.actors.sandbox import Retuned, without_collector
from conclave.systems.programs.live.run import LiveRun, Rules
from conclave.systems.programs.live.swarm import run_plainly


def attribute_after_a_run(path, name, **parameters):
    """Return an attribute of each node once nothing happens any more. Raise ``AssertionError`` for a model error."""
    model = find_model(str(path))(**parameters)
    while True:
        try:
            with without_collector():
                run = LiveRun(Rules(model), ())
                run_plainly(run, 100_000)
            break
        except Retuned:
            model = rebind(model)

    assert not run.violations, run.rules.interpreter.perform(run.state, run.steps[-1]).fault
    model.load(run.state)
    states = [model._tables.numbering.states[model.actor[i]] for i in model.Node]
    return [getattr(model._tables.behavior.live(local).actor, name) for local in states]
