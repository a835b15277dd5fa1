"""Names of steps in formulas."""

from __future__ import annotations

from enum import Enum
from itertools import product

import pytest

from conclave import Optional, Range, Var, rule
from conclave.base.errors import UsageError
from conclave.engines.liveness.graph.step_names import parse_step_names
from conclave.language.formulas.formula import StepAtom, step
from conclave.language.model import Model
from conclave.language.network import ANY
from conclave.models.chang_roberts import ChangRoberts
from conclave.semantics.interpreter.interpreter import Interpreter
from tests.examples.runs import Overtaking, Resend, Ties


def meant(model: Model, text: str) -> set[str]:
    """The steps of some reachable state that a name means."""
    interpreter = Interpreter(model)
    seen = set(interpreter.initial_states())
    waiting = list(seen)
    found = set()
    while waiting:
        for outcome in interpreter.outcomes(waiting.pop()):
            if any(name.matches(outcome.step.rule, outcome.step.arguments) for name in parse_step_names(model, text)):
                found.add(str(outcome.step))
            if outcome.state is not None and outcome.state not in seen:
                seen.add(outcome.state)
                waiting.append(outcome.state)
    return found


def test_a_rule_name_matches_all_its_steps() -> None:
    assert meant(Ties(), "draw") == {f"draw(i={i}, x={x})" for i in (0, 1) for x in (0, 1)}
    assert meant(Ties(), "judge") == {"judge()"}


def test_arguments_select_among_a_rules_steps() -> None:
    assert meant(Ties(), "draw(i=1)") == {"draw(i=1, x=0)", "draw(i=1, x=1)"}
    assert meant(Ties(), "draw(x=0, i=1)") == {"draw(i=1, x=0)"}
    assert meant(Overtaking(order=ANY), "on_word(word=PING)") == {"on_word(i=1, sender=0, word=PING)"}


def test_several_names() -> None:
    assert step("draw(i=0)", "judge") == StepAtom("draw(i=0) or judge")
    assert meant(Ties(), "draw(i=0) or judge") == {"draw(i=0, x=0)", "draw(i=0, x=1)", "judge()"}
    assert meant(Resend(), "lose or send") == {"send()", "lose(target=1, source=0, message=PING)"}


@pytest.mark.parametrize(
    ("model", "text", "message"),
    [
        (Ties(), "drew", r"there is no rule drew; did you mean draw\?"),
        (Ties(), "draw(j=0)", "j=0 does not fit draw; the arguments to ask for are: i=..., x=..."),
        (Ties(), "draw(0)", "0 does not fit draw"),
        (Ties(), "draw(", "no name of a step"),
        (Ties(), "judge(i=0)", "to ask for are: none"),
        (ChangRoberts(), "on_identity(candidate=1)", "to ask for are: i=..., sender=..."),
    ],
)
def test_unknown_names_are_refused(model: Model, text: str, message: str) -> None:
    with pytest.raises(UsageError, match=message):
        parse_step_names(model, text)


def test_a_step_needs_a_name() -> None:
    with pytest.raises(UsageError, match="say which step"):
        step()


class Role(Enum):
    FOLLOWER = 0
    LEADER = 1


class Typed(Model):
    x = Var(bool)

    @rule(role=Role, sure=bool, node=Optional(Range(2)), pair=tuple[bool, Role])
    def become(self, role, sure, node, pair) -> None:
        self.x = sure


def test_a_value_is_accepted_exactly_if_a_step_has_it() -> None:
    model = Typed()
    interpreter = Interpreter(model)
    steps = [outcome.step for outcome in interpreter.outcomes(next(iter(interpreter.initial_states())))]
    written = {str(argument) for step in steps for argument in step.arguments}
    values = {text.partition("=")[2] for text in written}
    values |= {form(value) for value in values for form in (str.lower, str.title, repr, "Role.{}".format)} | {"2", ""}
    for name, value in product(("role", "sure", "node", "pair"), sorted(values)):
        if f"{name}={value}" in written:
            assert meant(model, f"become({name}={value})")
        else:
            with pytest.raises(UsageError, match="matches no step"):
                parse_step_names(model, f"become({name}={value})")


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("role=Role.LEADER", r"did you mean LEADER\?"),
        ("sure=true", r"did you mean True\?"),
        ("node=2", "its values are: none, 0, 1"),
        ("node=0, node=1", "gives node two values"),
    ],
)
def test_a_value_that_matches_nothing_comes_with_a_remedy(text: str, message: str) -> None:
    with pytest.raises(UsageError, match=message):
        parse_step_names(Typed(), f"become({text})")
