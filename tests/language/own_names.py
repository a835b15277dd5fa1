"""Small models that use one name for something of their own, and what they mean, whatever that name is."""

from __future__ import annotations

import linecache
from itertools import count

from conclave import Election, Model
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.interpreter.interpreter import Interpreter

ROLES = {
    "variable": """
    NAME = Map(Range(2), Bool)
    @fault(k=Range(2))
    def spoil(self, k):
        when(not self.NAME[k] and self.level[0] == 0)
        self.NAME[k] = True
        self.level[0] = 1
""",
    "scalar": """
    NAME = Var(Range(3), initial=2)
    @rule(by=None)
    def lower(self):
        when(self.NAME > 0)
        self.NAME -= 1
""",
    "rule": """
    @rule(i=Range(2), by="i")
    def NAME(self, i):
        when(self.level[i] == 0)
        self.level[i] = 1
""",
    "fault": """
    @fault(i=Range(2))
    def NAME(self, i):
        when(self.level[i] == 0)
        self.level[i] = 1
""",
    "parameter": """
    NAME = Param(2, "a height")
    @rule(by=None)
    def climb(self):
        when(self.level[0] < self.NAME)
        self.level[0] += 1
""",
    "helper": """
    def NAME(self, i, j):
        return i + j == 1
    @rule(by=None)
    def climb(self):
        when(self.NAME(self.level[0], 1))
        self.level[0] += 1
""",
    "procedure": """
    def NAME(self, i):
        self.level[i] = 1
    @rule(by=None)
    def climb(self):
        when(self.level[0] == 0)
        self.NAME(0)
""",
}

NEUTRAL = "something_else"
_FILES = count()


def define(source: str, **known) -> dict:
    """Run source text as a module whose source Conclave can read."""
    file = f"<own names {next(_FILES)}>"
    linecache.cache[file] = (len(source), None, source.splitlines(keepends=True), file)
    scope = {"__name__": "mine", **known}
    exec(compile(source, file, "exec"), scope)
    return scope


def derive(base: type[Model], body: str, name: str = NEUTRAL) -> type[Model]:
    """A class derived from ``base`` with this body, in which NAME stands for ``name``."""
    head = "from conclave import *\n\nclass Mine(Base):\n    level = Map(Range(2), Range(3))\n"
    if issubclass(base, Election) and base.is_leader is Election.is_leader:
        head += "    def is_leader(self, i): return i == 0\n    def leader_of(self, i): return 0\n"
    return define(head + body.replace("NAME", name), Base=base)["Mine"]


def meaning(model: Model, name: str = NEUTRAL, depth: int = 99) -> list[list[str]]:
    """For each state up to a depth, the steps that leave it and where they lead; ``name`` is called as ``NEUTRAL``."""
    interpreter = Interpreter(model)
    numbers = {state: k for k, state in enumerate(interpreter.initial_states())}
    level, found = list(numbers), []
    for _ in range(depth):
        states, level = level, []
        for state in states:
            steps = []
            for one in interpreter.outcomes(state):
                if one.state is not None and one.state not in numbers:
                    numbers[one.state] = len(numbers)
                    level.append(one.state)
                rule = NEUTRAL if one.step.rule == name else one.step.rule
                steps.append(f"{rule}{[a.value for a in one.step.arguments]} -> {numbers.get(one.state)}")
            found.append(steps)
    return found


def compiled_size(model: Model) -> tuple[int, int]:
    """How many steps the compiler finds, and how many cells that they change."""
    system = compile_model(model)
    return len(system.instances), len(system.cells) - len(system.constants)
