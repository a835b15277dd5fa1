"""Generates small protocols with durations. Each has a given feature, and up to two more."""

from __future__ import annotations

from random import Random
from textwrap import indent

from tests.random_models import RandomModel

FEATURES = (
    *("latency", "slow_links", "ties", "back-off", "crashes", "guarded receive", "pauses", "peers", "unordered"),
    *("drift", "zero", "duplicates", "party", "Timer", "losses", "partitions", "early_timeouts", "rule", "hangs"),
    *("no duration", "prompt", "no process", "drawn", "three nodes", "no network", "optional receive"),
)
OF_LINKS = {"latency", "slow_links", "guarded receive", "unordered", "duplicates", "losses", "partitions"}
MAY_FLOOD = {"guarded receive", "optional receive", "zero"}

GOALS = ("first", "second")
OPERATORS = ("eventually", "always_eventually", "eventually_always")
NODE = "i=Election.Node"


def protocol(rng: Random, feature: str) -> RandomModel:
    return RandomModel(Writer(rng, feature).source(), ())


def method(decorator: str, signature: str, *lines: str) -> str:
    head = f"@{decorator}\n" if decorator else ""
    return f"\n{head}def {signature}:\n" + indent("\n".join(lines), "    ")


class Writer:
    """Writes the source of one protocol."""

    def __init__(self, rng: Random, feature: str) -> None:
        self.rng = rng
        self.features = {feature, *rng.sample(FEATURES, rng.randint(0, 2))}
        self.has_network = "no network" not in self.features or bool(self.features & OF_LINKS)
        self.unit = rng.choice([1, 1, 2] if "Timer" in self.features else [1, 1, 2, 50])
        self.is_symmetric = rng.random() < 0.5

    def source(self) -> str:
        parts = [*self._declarations(), *self._timeouts(), *self._other_steps(), *self._helpers(), *self._properties()]
        if any("self.require" in part for part in parts):
            parts.append(method("", "require(self, condition)", "when(condition)"))
        return "from conclave import *\n\n\nclass M(Election):\n" + indent("\n".join(parts), "    ") + "\n"

    def _declarations(self) -> list[str]:
        rng = self.rng
        features = self.features
        faults = ("crashes", "pauses", "hangs", "losses", "duplicates", "partitions", "early_timeouts")
        parameters: dict[str, object] = {"n": 2 + ("three nodes" in features), "unit": self.unit}
        parameters |= {fault: 1 for fault in faults if fault in features}
        if "crashes" in features:
            parameters["restarts"] = rng.choice([1, 1, 0])
        if "drift" in features:
            parameters["drift"] = rng.choice([1, 1, 2]) * self.unit
        if "unordered" in features:
            parameters["order"] = "ANY"
        if self.has_network:
            parameters["latency"] = rng.choice([1, 2] if "latency" in features else [0, 0, 1]) * self.unit
            parameters["slow_links"] = rng.choice([1, 1, 2] if "slow_links" in features else [0, 0, 0, 1])
            parameters["longest_stall"] = rng.choice([1, 2, 3]) * self.unit

        lines = [f"{name} = Param({value})" for name, value in parameters.items()]
        lines += ["claims = ()", "phase = Map(Election.Node, Range(3))", "mark = Map(Election.Node, Range(2))"]
        if "party" in features:
            lines.append("Store = Party('store', count=1)")
        if "Timer" in features:
            lines.append("lease = Timer(Election.Node, most=2)")
        if self.has_network:
            lines.append("net = Network(Election.Node, carries=Range(2))")
        return lines

    def _length(self, prefix: str, is_range: bool) -> str:
        shortest = self.rng.choice([0, 0, 1, 2] if "zero" in self.features else [1, 2, 2, 3, 4])
        ends = [shortest, shortest + self.rng.choice([1, 1, 2])] if is_range else [shortest]
        texts = [self.rng.choice([str(end * self.unit), f"{end} * {prefix}unit"]) for end in ends]
        return f"({', '.join(texts)})" if is_range else texts[0]

    def _after(self, parameters: str = "") -> str:
        rng = self.rng
        is_random = "ties" in self.features and rng.random() < 0.7
        is_range = is_random or rng.random() < 0.3
        length = self._length("", is_range)
        if parameters and rng.random() < (0.8 if "back-off" in self.features else 0.15):
            tests = ["m.mark[i] == 0", "m.phase[i] == 1"] + ["i == 0"] * (not self.is_symmetric)
            one, other = (self._length("m.", is_range) for _ in range(2))
            length = f"lambda m, {parameters}: {one} if {rng.choice(tests)} else {other}"
        return f"after={length}" + ", random=True" * is_random

    def _condition(self) -> str:
        tests = [f"self.phase[i] {test}" for test in ("!= 2", "== 0", "!= 1", "!= 0", "== 1")]
        tests += ["self.mark[i] == 0", "self.mark[i] == 1"]
        tests += ["i == 0", "i == 1"] * (not self.is_symmetric)
        tests += ["self.lease[i] == 0", "self.lease[i] > 0"] * 2 * ("Timer" in self.features)
        return self.rng.choice(tests)

    def _change(self) -> str:
        phases = ("min(self.phase[i] + 1, 2)", "(self.phase[i] + 1) % 3", 0, 1, 2)
        changes = [f"self.phase[i] = {phase}" for phase in phases]
        changes += [f"self.mark[i] = {mark}" for mark in ("1 - self.mark[i]", 1, 0)]
        changes += ["self.lease[i] = 2"] * 3 * ("Timer" in self.features)
        return self.rng.choice(changes)

    def _action(self) -> str:
        restart = f"restart_timer(self.{self.rng.choice(['watch', 'watch', 'beat'])}, i)"
        action = restart if self.rng.random() < 0.4 else self._change()
        return f"if {self._condition()}:\n    {action}" if self.rng.random() < 0.4 else action

    def _guarded(self, condition: str, *lines: str) -> list[str]:
        forms = [
            [f"when({condition})", *lines],
            [f"self.require({condition})", *lines],
            [f"may = {condition}", *lines, "when(may)"],
            [f"if not ({condition}):\n    when({self._condition()})", *lines],
            [f"when({condition})", *lines, f"when({self._condition()} or self.phase[i] != 0)"],
        ]
        return self.rng.choice(forms)

    def _timeouts(self) -> list[str]:
        rng = self.rng
        hangs = ", may_hang=True" * ("hangs" in self.features)
        beats = rng.choice(["self.phase[i] != 2", "self.mark[i] == 0", "True" if self.is_symmetric else "i == 0"])
        beat = self._guarded(beats, self._action(), f"self.tell_all(i, {rng.choice(['1', '0', 'self.mark[i]'])})")
        watch = self._guarded(self._condition(), "self.phase[i] = (self.phase[i] + 1) % 3", self._action())
        watch += ["self.tell_all(i, 0)"] * (rng.random() < 0.3)
        methods = [
            method(f"timeout({NODE}, {self._after('i')}{hangs})", "beat(self, i)", *beat),
            method(f"timeout({NODE}, {self._after('i')})", "watch(self, i)", *watch),
        ]
        if "peers" in self.features:
            body = self._guarded(f"i != j and {self._condition()}", self._change())
            methods.append(
                method(f"timeout({NODE}, j=Election.Node, {self._after('i, j')})", "miss(self, i, j)", *body)
            )
        if "party" in self.features:
            methods.append(method(f"timeout(s=Store, {self._after()})", "sweep(self, s)", *self._for_all()))
        if "no process" in self.features:
            methods.append(method(f"timeout({self._after()})", "season(self)", *self._for_all()))
        if "no duration" in self.features:
            methods.append(method(f"timeout({NODE})", "tire(self, i)", f"when({self._condition()})", self._change()))
        if "drawn" in self.features:
            body = [f"when({self._condition()})", "self.mark[i] = coin"]
            decorator = f"timeout({NODE}, coin=Uniform(Range(2)), {self._after('i')})"
            methods.append(method(decorator, "toss(self, i, coin)", *body))
        if "drift" in self.features:  # Conclave omits a missed tick that no other clock notices.
            methods.append(method("timeout(after=unit)", "pulse(self)", "pass"))
        return methods

    def _for_all(self) -> list[str]:
        guard = f"when(any({self._condition()} for i in self.Node))"
        return [guard, "for i in self.Node:", indent(self._action(), "    ")]

    def _other_steps(self) -> list[str]:
        rng = self.rng
        methods = []
        if self.has_network:
            body = ["if message == 1:", indent(self._action(), "    ")]
            body += ["    self.tell(i, sender, 0)"] * (rng.random() < 0.4)
            body += ["else:", indent(self._change(), "    "), self._action()]
            body += ["restart_timer(self.miss, i, sender)"] * ("peers" in self.features)
            if "guarded receive" in self.features:
                body = self._guarded(f"message == {rng.randrange(2)} or {self._condition()}", *body)
            options = ", fair=None" * ("optional receive" in self.features)
            options += ", may_hang=True" * ("hangs" in self.features and rng.random() < 0.5)
            methods.append(method(f"receive(net{options})", "on_message(self, i, sender, message)", *body))
        if "rule" in self.features:
            body = [f"when(self.mark[i] == 0 and {self._condition()})", "self.mark[i] = 1", self._action()]
            methods.append(
                method(f"rule({NODE}, fair={rng.choice(['weak', 'strong', None])!r})", "act(self, i)", *body)
            )
        if "prompt" in self.features:
            body = [f"when(self.phase[i] == 1 and {self._condition()})", "self.phase[i] = 2", self._action()]
            methods.append(method(f"rule({NODE}, prompt=True)", "hurry(self, i)", *body))
        if "crashes" in self.features:
            methods.append(method("", "forget(self, i)", self._change()))
            methods.append(method("", "wake(self, i)", rng.choice([self._action(), "self.tell_all(i, 0)"])))
        return methods

    def _helpers(self) -> list[str]:
        send = "self.net.send(i, j, message)"
        if self.features & MAY_FLOOD:
            send = f"if self.net.count(i, j) < 2:\n    {send}"
        return [
            method("", "tell(self, i, j, message)", send if self.has_network else "self.mark[j] = message"),
            method(
                "",
                "tell_all(self, i, message)",
                "for j in self.Node:\n    if j != i:\n        self.tell(i, j, message)",
            ),
            method("", "is_leader(self, i)", "return self.phase[i] == 2"),
        ]

    def _properties(self) -> list[str]:
        rng = self.rng
        methods = []
        for goal in GOALS:
            test = f"{self._condition()} {rng.choice(['and', 'or'])} self.phase[i] == {rng.choice([1, 2])}"
            methods.append(
                method("", f"{goal}(self)", f"return {rng.choice(['any', 'all'])}({test} for i in self.Node)")
            )
            methods.append(method("invariant", f"never_{goal}(self)", f"return not self.{goal}()"))
            for operator in OPERATORS:
                methods.append(method("temporal", f"{operator}_{goal}(self)", f"return {operator}(self.{goal})"))
        return methods
