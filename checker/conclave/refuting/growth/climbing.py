"""Takes runs that drive the numbers of a timed model up, before anything is compiled.

Terms rise if timers expire together and messages are late. So a *climb* takes all timeouts that are due before any
message, waits as long as it may, and stalls a link if it can. It ends soon after its last record, so that a model whose
numbers stay small loses a few hundredths of a second.
"""

from collections.abc import Mapping
from contextlib import suppress
from random import Random

from conclave.base import budgets
from conclave.base.errors import ModelFault
from conclave.language.data.sizes import INT_SIZE, Size, open_sizes, with_large_sizes
from conclave.language.data.types import Plain
from conclave.language.model import Model
from conclave.language.rules import Pace
from conclave.language.timeouts.timing import timing_of
from conclave.refuting.growth.pumping import LARGE_INT
from conclave.refuting.growth.sampling import with_sampled_ints
from conclave.refuting.walks.stepper import Action, OutOfWork, Stepper, Vertex, Work
from conclave.semantics.compiler.checks import may_interpret_first
from conclave.semantics.compiler.size_limits import has_many_cells, too_many_initial
from conclave.semantics.interpreter.number_slots import ints_in, number_slots
from conclave.semantics.interpreter.random_states import random_initial_state

_CLIMBS = 2
_FEW_NODES = 3
_WAIT = 5
"""The work of finding the next deadline, in executed steps."""


def outgrown_int(model: Model, nodes: int, sampled: Mapping[str, int]) -> int:
    """Return the size that ``int`` needs in a run that overflows its first size, and counts no nodes; or else 0.

    ``sampled``: what the first runs of the check have used.
    """
    if has_many_cells(model) or too_many_initial(model) or not may_interpret_first(model):
        return 0
    enough = max(open_sizes(with_sampled_ints(model, sampled))[Size(INT_SIZE)], nodes + 1)
    patience = budgets.CLIMB_STEPS_PER_NODE * max(nodes, _FEW_NODES)
    random = Random(0)
    with suppress(OutOfWork):
        stepper = Stepper(with_large_sizes(model), Work(patience), ())
        for _ in range(_CLIMBS):
            highest = _Climb(stepper, random, patience).up_to(enough)
            if highest == enough or highest >= LARGE_INT:  # a short leap is more likely to a priority
                return highest + 1
    return 0


class _Climb:
    """One run from an initial state. ``patience``: its work between two records."""

    def __init__(self, stepper: Stepper, random: Random, patience: int) -> None:
        self._patience = patience
        self._stepper = stepper
        self._random = random
        self._here = stepper.vertex(random_initial_state(stepper.model, random))
        self._highest = 0
        slots = number_slots(stepper.model).items()
        self._numbers = {slot.variable for slot, code in slots if code.type.is_open} - stepper.model.networks.keys()
        self._stalled: tuple[Plain, ...] = ()
        """The receiver and the sender of the link whose messages wait."""

        fair = [action for action in stepper.actions if action.rule.is_fair]
        self._deliveries = [action for action in fair if action.link]
        self._ticks = [action for action in fair if action.rule.timing is Pace.TICK]
        self._others = [action for action in fair if not action.link and action.rule.timing is not Pace.TICK]
        stalls = (action for action in stepper.actions if timing_of(stepper.model).stalled_by(action.rule))
        self._stalls = {tuple(end.value for end in reversed(stall.choices)): stall for stall in stalls}

    def up_to(self, enough: int) -> int:
        """Return the highest number, once it is ``enough``, the run repeats itself, or its work is spent."""
        self._stepper.work.steps = self._patience
        seen: set[Vertex] = set()
        with suppress(OutOfWork, ModelFault):  # the search reports a model error
            while self._highest < enough and self._here not in seen:
                seen.add(self._here)
                self._take_round()
        return self._highest

    def _take_round(self) -> None:
        self._random.shuffle(self._others)
        if sum(map(self._take, self._others)) or any(map(self._take, self._ticks)):
            return

        pending = [action for action in self._deliveries if self._stepper.moves(self._here, action)]
        self._random.shuffle(pending)
        if pending and pending[0].link in self._stalls and self._take(self._stalls[pending[0].link]):
            self._stalled = pending[0].link
        elif not sum(self._take(action) for action in pending if action.link != self._stalled):
            self._stalled = ()
            any(map(self._take, pending))

    def _take(self, action: Action) -> bool:
        stepper = self._stepper
        if action.rule is stepper.tick:
            stepper.work.spend(_WAIT)
            moves = [stepper.longest_wait(self._here, action)]
        else:
            moves = stepper.moves(self._here, action)
        edge = next(filter(None, (stepper.take(self._here, move) for move in moves)), None)
        if edge is None or edge.target is self._here:
            return False
        self._note_record(edge.target)
        self._here = edge.target
        return True

    def _note_record(self, target: Vertex) -> None:
        """Each record renews the work."""
        model = self._stepper.model
        for (name, typ), old, new in zip(model.variables.items(), self._here.state, target.state, strict=True):
            if name in self._numbers and new != old:
                number = max(ints_in(typ, new), default=0)
                if number > self._highest:
                    self._highest = number
                    self._stepper.work.steps = self._patience
