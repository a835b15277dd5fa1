"""What careless authors write in rules and properties, and what they are told: the place, what it is, what to write."""

from __future__ import annotations

import linecache

import pytest

import conclave
from conclave import Election, Map, Optional
from conclave.base.errors import ModelMistake
from conclave.language.properties import properties_in
from conclave.semantics.compiler.compile import compile_model
from conclave.specs import election
from tests.editing import edited
from tests.language.snippets import body, expect, load, rule

IN_RULES = [
    # Names.
    "self.statsu[i] = Status.BUSY  #! M has no statsu; did you mean status? | declare it in the body of the class",
    "self.status[i] = Status.BUSSY  #! Status has no member BUSSY; did you mean BUSY? | IDLE, BUSY, LEADER",
    "self.net.send(i, 0, self.Message(knd=Status.BUSY))  #! a record has no field knd; did you mean kind? | kind, who",
    "status[i] = Status.BUSY  #! status is not defined here | write self.status",
    "count = 3  #! count is a local name here, and nothing reads it | the variable is self.count",
    "self.count = count + 1  #! count is not defined here | write self.count",
    "self.count = foo  #! foo is not defined here | define it",
    "for j in range(n): pass  #! n is not defined here | write self.n",
    "self.count = x; x = 1  #! x may have no value here | give it one on every path",
    "for j in M.Node: pass  #! M.Node is the declaration, not its value | write self.Node",
    "self.count = M.n  #! M.n is a declaration, not its value | write self.n",
    "super().foo()  #! M has no foo",
    "super(M, self).foo()  #! super with arguments | write super()",
    "super().count = 3  #! an assignment through super() | write self.count",
    "self.count = sum(super().foo(j) for j in self.Node)  #! super() inside a generator | a method of its own",
    "self.__count = 3  #! __count, a name that Python changes | write one underscore",
    "self.dump()  #! self.dump belongs to the tool | its own variables",
    # Types.
    "self.net.send(i, 0, Status.BUSY)  #! a value of Status is no value of Record( | self.Message(kind=..., who=...)",
    "self.net.send(0, self.Message())  #! self.net.send takes 3 arguments here, not 2",
    "when(self.status[i] == 1)  #! a value of Status is never equal to 1 | compare with a member: Status.IDLE",
    "when(self.status[i] == 'BUSY')  #! compared with the text 'BUSY' | compare with a member: Status.IDLE",
    "when(self.status[i] < Status.LEADER)  #! enum members have no order | IntEnum",
    "when(self.status[i] == Status.IDLE or Status.BUSY)  #! a value of Status used as a truth value | compare it",
    "when(self.leader == i)  #! a value of Map(Range(0, 3), Optional(Range(0, 3))) is never equal to",
    "self.status[i] = 1  #! 1 is no value of Status | write a member: Status.IDLE",
    "self.status[i] = None  #! None is no value of Status | write a member: Status.IDLE",
    "self.count = True  #! a value of Bool is no value of Range(0, 4)",
    "self.count = self.leader  #! a value of Map(Range(0, 3), Optional(Range(0, 3))) is no value of Range(0, 4)",
    "self.seen[i] = 3  #! 3 is no value of Set(Range(0, 3))",
    "self.status[Status.BUSY] = Status.BUSY  #! is no value of Range(0, 3) | keys of this map are of Range(0, 3)",
    "self.seen[i].append(1)  #! self.seen[0] has no append | add, discard, clear",
    "self.net.recv(i)  #! a network has no operation recv | send, between, count, drop",
    "self.net.send(i, 0, self.Message(Status.BUSY, 1))  #! a record made without names | write kind=",
    "self.status[i] = Status(1, 2)  #! Status(1, 2) makes no Status | write a member: Status.IDLE",
    """
    if self.queue:
        x = Status.BUSY
    else:
        x = 1
    if x == 1:  #! a value of Status is never equal to 1 | compare with a member
        self.queue.append(0)
    """,
    # Changes that are none.
    "self.n = 4  #! self.n is a parameter and never changes | declare a variable: n = Var(",
    "self.net = 4  #! an assignment to the network net | self.net.send(source, target, message)",
    "self.step = 4  #! an assignment to the method step | another name",
    "self.count == 3  #! self.count == 3 computes a value and drops it | when(...)",
    "(1, 2)[0] = 3  #! (1, 2)[0] changes a tuple that cannot change",
    # Calls.
    "x = np.zeros(3)  #! a call of np.zeros, which is no function of the model | write out what you need",
    "self.count = random.randint(0, 3)  #! a call of random.randint | @rule(i=Node, x=Uniform(Range(6)))",
    "self.count = randint(0, 3)  #! a call of randint | @rule(i=Node, x=Uniform(Range(6)))",
    "when(time.time() > 3)  #! a call of time.time | declare a Timer",
    "when(monotonic() > 3)  #! a call of monotonic | declare a Timer",
    "self.leader = i  #! self.leader has a value for each key, not one for all | name the key: self.leader[i] = ...",
    "self.Leader[i] = 0  #! self.Leader is a constant, which no rule changes | declare a variable: leader = Map",
    "self.noted = i  #! noted is annotated, but not declared | write noted = Map(...)",
    "self.count = max()  #! max takes values, or one collection",
    # Constructs.
    """
    try:  #! try is not part of the language | test the condition with if
        pass
    except ValueError:
        pass
    """,
    "self.count = self.count / 2  #! is no value of Range(0, 4) | // divides",
    "when(~(self.count > 1))  #! ~ on a value of Bool | write not",
    "self.count = 1 << self.count * 30  #! a number here may pass 2^62 | smaller ranges",
    "self.count = 0.5  #! a fraction is no value of Range(0, 4)",
    "import os  #! an import is not part of the language | at the top of the file",
    "assert self.count > 0, self.step(i)  #! a call of a method in the words of an assertion | name values only",
    "del self.count  #! del of something other than an element is not part | assign another value",
    "del self.status[i]  #! del of an element of self.status | a map keeps all its keys",
    # Loops.
    "for j in self.n: pass  #! a loop over 3, which is no finite collection | loop over a domain",
    "for j in range(100000): pass  #! a loop of 100000 turns; at most 10000",
    "for j in range(0, 3, 0): pass  #! range with a step of 0",
    """
    x = self.count + 999999999
    self.count = x * x * x * x  #! a number here may pass 2^62 | give variables smaller ranges
    """,
]


@pytest.mark.parametrize("snippet", IN_RULES, ids=lambda snippet: snippet.split("#!")[0].strip()[:40])
def test_in_a_rule(snippet: str) -> None:
    source = rule(snippet)
    if "loop" not in snippet:  # a variable that no rule changes is a constant: let one change all of them
        source += (
            "\n    @rule(j=Node)\n    def other(self, j):\n        self.count = (self.count + 1) % 4\n"
            "        self.status[j] = Status.BUSY\n        self.leader[j] = j\n        self.queue.append(j)\n"
        )
    expect(source)


IN_BODIES = [
    """
    @receive(net)
    def on(self, i, sender, m):
        self.status[i] = m.knd  #! a record has no field knd; did you mean kind? | kind, who

    @rule(i=Node)
    def go(self, i):
        self.net.send(i, 0, self.Message())
    """,
    """
    def f(self, k):
        return self.f(k)  #! f calls itself, directly or through others | use a loop

    @rule(i=Node)
    def go(self, i):
        self.count = self.f(i)
    """,
    """
    def f(self, k):
        return self.g(k)

    def g(self, k):
        return self.f(k)  #! f calls itself, directly or through others | use a loop

    @rule(i=Node)
    def go(self, i):
        self.count = self.f(i)
    """,
    """
    def f(self, a):
        pass

    @rule(i=Node)
    def go(self, i):
        self.f(i, 2)  #! a call with 3 arguments of f(self, a), which takes 2 (self is one of them)
    """,
    """
    def f(self, a):
        pass

    @rule(i=Node)
    def go(self, i):
        self.f(b=2)  #! f(self, a) has no parameter b | one value
    """,
    """
    def ready(self):
        return True

    @rule(i=Node)
    def go(self, i):
        when(self.ready)  #! the method ready used as a truth value | call it: self.ready(...)
    """,
    """
    def leader_of(self, i):
        return self.leader[i]

    @rule(i=Node)
    def go(self, i):
        self.leader_of[i] = 1  #! the method leader_of cannot be indexed | call it; if leader_of is a variable too
    """,
    """
    log = []

    @rule(i=Node)
    def go(self, i):
        self.log.append(i)  #! self.log is a constant, which no rule changes | log = Map(...), Set(...) or Fifo(...)
    """,
    """
    last = {}

    @rule(i=Node)
    def go(self, i):
        self.last[i] = 1  #! self.last is a constant, which no rule changes | declare a variable: last = Map(...)
    """,
    """
    @rule(i=Node)
    def go(self, i):
        self.count = 1

    @rule(i=Node)
    def go(self, i):  #! go is defined a second time in M, which hides what it is in line 39 | another name
        self.count = 2
    """,
    """
    @rule(i=Node)
    def go(self, i):
        self.count = 1

    def stop(self, i):  #! stop is no rule, and nothing calls it | write @rule(...)
        when(self.count == 1)
        self.count = 0
    """,
    """
    @rule(i=Node)
    def go(self, i):
        self.count = 1

    def hear(self, i, sender, message):  #! hear is no rule, and nothing calls it | @receive(...)
        self.seen[i].add(sender)
    """,
    """
    @rule(i=Node)  #! go is async | one atomic step
    async def go(self, i):
        self.count = 1
    """,
    """
    @receive(net)  #! hear takes (self, sender, i, message), but is given the receiver first
    def hear(self, sender, i, message):
        self.seen[i].add(sender)
    """,
    """
    @rule(i=Node)
    def go(self, i):
        if i == 2:
            return Status.LEADER  #! the rule go returns a value, which is never used | assign it to a variable
        self.status[i] = Status.BUSY
    """,
    """
    @rule(i=Node)
    def go(self, i):
        if self.count > 5:
            self.count = self.cuont  #! M has no cuont; did you mean count?
    """,
    """
    @invariant
    def p(self):  #! the property p returns a value of Range(0, 4), not a truth value | return a comparison
        return self.count

    @rule(i=Node)
    def go(self, i):
        self.count = i
    """,
    """
    @invariant
    def p(self):  #! the property p returns nothing on some path, not a truth value on every path
        if self.count > 2:
            return True

    @rule(i=Node)
    def go(self, i):
        self.count = i + 1
    """,
    """
    @invariant
    def p(self):
        self.count > 2  #! self.count > 2 computes a value and drops it
    """,
    """
    @invariant
    def p(self):
        when(self.count > 2)  #! when in a property | use if, and, or
        return True
    """,
    """
    @invariant
    def p(self):
        self.count = 2  #! a property changes self.count | compute without assigning
        return True
    """,
    """
    @invariant
    def p(self):
        self.queue.popleft()  #! a property changes self.queue | compute without assigning
        return True
    """,
    """
    @invariant
    def p(self):
        return any(x > 2 for x in self.cuont)  #! M has no cuont; did you mean count?
    """,
    """
    def is_alive(self, i):  #! is_alive does not always return a truth value | return a comparison
        return self.count

    @rule(i=Node)
    def go(self, i):
        self.count = i
    """,
]


@pytest.mark.parametrize("snippet", IN_BODIES, ids=lambda snippet: snippet.split("#!")[1].strip()[:40])
def test_in_a_model(snippet: str) -> None:
    expect(body(snippet))


def test_all_constructs_are_named_at_once() -> None:
    with pytest.raises(ModelMistake) as caught:
        load(rule("import os\nwith os: pass\nself.foo = 1"))
    text = str(caught.value)
    assert "an import is not part" in text
    assert "also <snippet" in text
    assert "with is not part" in text
    assert "M has no foo" in text


def test_the_mistakes_of_all_rules_are_named_at_once() -> None:
    wrong = "def half(self):\n    return self.status[0] + 1\n"
    rules = [
        f"@rule(i=Node)\ndef go{k}(self, i):\n    {line}\n"
        for k, line in enumerate(
            ("self.count = None", "self.count = self.half()", "self.count = self.half()", "self.status[i] = 1")
        )
    ]
    with pytest.raises(ModelMistake) as caught:
        load(body(wrong + "".join(rules)))
    text = str(caught.value)
    assert "None is no value of Range(0, 4)" in text.splitlines()[0]
    assert text.count("where a number is needed") == 1
    assert "1 is no value of Status\n    write a member: Status.IDLE" in text


def test_an_abstract_method() -> None:
    source = body("@rule\ndef go(self):\n    pass\n@invariant\ndef p(self):\n    return self.is_leader(0)\n")
    source = edited(edited(source, "class M(Model):", "class M(Election):"), '    n = Param(3, "nodes")\n', "")
    source = edited(source, "    Node = Range(n)\n", "    Node = Election.Node\n")
    with pytest.raises(ModelMistake, match=r"is_leader is not written yet: Election\.is_leader leaves it to the model"):
        load(source)


class Vague(Election):
    """Says whether a node follows somebody, and not whom."""

    leader = Map(Election.Node, Optional(Election.Node))

    @conclave.rule(i=Election.Node)
    def follow(self, i: int) -> None:
        self.leader[i] = 0

    def is_leader(self, i: int) -> bool:
        return self.leader[i] == i

    def leader_of(self, i: int) -> int | None:
        return self.leader[i] is not None


def test_a_mistake_in_a_shipped_property_is_blamed_on_the_model() -> None:
    words = r"a value of Bool is compared with 0, in m\.leader_of\(i\) == j.* \(line \d+ of election\.py\)"
    with pytest.raises(ModelMistake, match=words) as caught:
        compile_model(Vague(), properties_in(election))
    place = caught.value.position
    assert place is not None and place.file == __file__
    assert linecache.getline(place.file, place.line) == "class Vague(Election):\n"


def test_a_model_without_mistakes_is_accepted() -> None:
    system, _ = load(rule("self.count = i"))
    assert len(system.instances) == 3


PAIRS = ((1, 2), (3, 4))


class OverPairs(conclave.Model):
    x = conclave.Var(conclave.Range(20))

    @conclave.rule
    def up(self) -> None:
        self.x = sum(a * b for a, b, c in PAIRS)


def test_a_generator_has_a_place() -> None:
    with pytest.raises(ModelMistake, match="a tuple of 2 cannot be taken apart into 3 names") as caught:
        compile_model(OverPairs())
    place = caught.value.position
    assert place is not None
    assert linecache.getline(place.file, place.line)[place.column - 1 :].startswith("a, b, c in PAIRS")
