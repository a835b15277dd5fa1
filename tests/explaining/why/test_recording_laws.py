"""A recording agrees with the interpreter, and with what the source says a rule could do."""

import linecache
from importlib import import_module
from random import Random

import pytest

from conclave import Model
from conclave.explaining.why.slicing.possible_effects import PossibleEffect, possible_effects
from conclave.hints.recording.cells import cell_name, show_cell
from conclave.hints.recording.events import Recording, inputs_of
from conclave.hints.recording.recorder import Recorder
from conclave.language.model import State
from conclave.language.timeouts.waits import wait
from conclave.semantics.interpreter.instrumented import user_functions
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.traces.shown_variables import hidden_names
from tests.generation.examples import batches, map_examples
from tests.generation.node_programs import node_programs
from tests.generation.typed_programs import typed_programs
from tests.random_models import random_models


def compare_on_a_walk(model: Model, length: int = 6) -> int:
    """Return the number of effects that were compared."""
    codes = {function: function.__code__ for function in user_functions(type(model))}
    interpreter = Interpreter(model)
    recorder = Recorder(model)
    possible = possible_effects(model)
    rules = [rule for rule in model.rules if recorder.records(rule)]
    bookkeeping = {*hidden_names(model), *(name for name in model.variables if name.endswith("_left"))}
    chance = Random(0)
    state = next(model.initial_states())
    compared = 0
    for _ in range(length):
        for step in interpreter.steps(state, rules):
            recording = recorder.step(state, step)
            outcome = interpreter.perform(state, step)
            obstacle = interpreter.obstacle(state, step)
            if obstacle is None or not (interpreter.clocked or interpreter.timing):
                assert repr(recording.obstacle) == repr(obstacle)
            if obstacle is not None or outcome is None:
                continue

            assert recording.state is not None
            written = {*model.networks, *(write.cell.variable for write in recording.writes)}
            for name, old, new, recorded in zip(model.variables, state, model.dump(), recording.state, strict=True):
                assert name in bookkeeping or (recorded == new and (old == new or name in written)), name
            assert tuple(send.message for send in recording.sends) == outcome.sent
            check_reads(model, state, recording)
            check_lines([line for line in possible if line.rule.name == step.rule], recording)
            compared += len(recording.effects)
        ticks = interpreter.next_deadline(state)
        outcomes = [*interpreter.outcomes(state), interpreter.perform(state, wait(model, ticks)) if ticks else None]
        state = chance.choice([outcome.state for outcome in outcomes if outcome and outcome.state] or [state])
    assert all(function.__code__ is code for function, code in codes.items())
    return compared


def check_reads(model: Model, state: State, recording: Recording) -> None:
    for value in inputs_of(value for branch in recording.branches for value in branch.values):
        if value.cell and not value.write and value.name == cell_name(model, value.cell):
            assert value.shown == show_cell(model, value.cell, state)


def check_lines(lines: list[PossibleEffect], recording: Recording) -> None:
    assert {effect for line in lines for effect in line.effects_in(recording)} == set(recording.effects)
    for line in lines:
        # Within an expression, Python may leave out a call without any condition, as in ``0 > 1 > f()``.
        if all(call.text == linecache.getline(call.file, call.line).strip() for call in line.callers):
            assert bool(line.effects_in(recording)) != bool(line.stopped_by(recording)), line.site


@batches(25, full=300)
@pytest.mark.parametrize("generate", [random_models, node_programs, typed_programs])
def test_generated_models(generate, seeds: range) -> None:
    assert sum(map_examples(lambda made: compare_on_a_walk(made.model_class()), generate(), seeds=seeds))


@pytest.mark.parametrize("name", ["raft.Raft", "client_go.ClientGo", "patroni.Patroni", "lamport.Lamport"])
def test_shipped_models(name: str) -> None:
    module, cls = name.split(".")
    assert compare_on_a_walk(getattr(import_module(f"conclave.models.{module}"), cls)(), length=20)
