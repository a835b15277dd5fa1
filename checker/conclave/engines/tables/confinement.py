"""Executes a model's own methods as one process, which sees only its variables and the environment.

The methods get the model itself and its usual views, so they compute and fail as in the interpreter. Only the access
to variables is intercepted. It raises ``Unfit`` at a variable of another process, whatever its value.
"""

from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from operator import itemgetter
from typing import Any, NamedTuple, NoReturn

from conclave.base.errors import Beyond, Disabled, ModelFault
from conclave.base.work import TABLE_CALL, spend
from conclave.engines.tables.layout import Layout, Link, Unfit
from conclave.language.classes.model_state import current_state
from conclave.language.data.loop_sizes import loop_sizes
from conclave.language.data.types import Plain
from conclave.language.data.values import MapView, Slot, to_plain
from conclave.language.model import Model, State
from conclave.language.network import NetworkView
from conclave.language.steps import LimitRecorder
from conclave.language.timeouts.durations import entry, with_entry
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.interpreter.instrumented import instrumentation
from conclave.semantics.interpreter.interpreter import as_model_error
from conclave.semantics.interpreter.loop_counts import LoopCounts

type Values = tuple[Plain, ...]
"""Those of the cells of a process, or of the variables of the environment."""


class Effect(NamedTuple):
    """What a step has done. ``restarted``: the timers for which it has called ``restart_timer``."""

    values: Values
    environment: Values
    sent: Sequence[tuple[Link, Plain]]
    restarted: Sequence[int]


class Confinement:
    """``model`` must be lifted, so that neither a bound nor a size that Conclave has chosen ends a step."""

    def __init__(self, model: Model, layout: Layout) -> None:
        self.model = model
        self.loop_counts = LoopCounts(loop_sizes(model))
        self.has_read_environment = False
        """Set by any call, and reset by the caller."""
        self._layout = layout
        self._code = instrumentation(type(model))
        self._environment = frozenset(layout.environment)
        self._indices = [dict(cells) for cells in layout.cells]
        self._process: int | None = None
        self._may_disconnect = False
        self._sent: list[tuple[Link, Plain]] = []
        self._outboxes = {name: _Outbox(model, name, self._sent) for name in model.networks}

        # No timer has waited 0, so that a step which sets one to 0 has restarted it.
        self._blank = dict(zip(model.variables, next(model.initial_states()), strict=True))
        self._timers = [(k, action.timer) for k, action in enumerate(layout.timers) if action.timer is not None]
        for _, timer in self._timers:
            self._blank[timer.timeout.waited] = with_entry(self._blank[timer.timeout.waited], timer.indices, 1)
        self._waited = itemgetter(*timing_of(model).variables)

    def split(self, state: State) -> tuple[list[Values], Values]:
        """Return the values of each process in a state of the model, and those of the environment."""
        whole = dict(zip(self.model.variables, state, strict=True))
        return [self._values(whole, process) for process in range(len(self._indices))], self._environment_in(whole)

    def join(self, values: Sequence[Values], environment: Values) -> State:
        """Return a state of the model with these values. Its links are empty, and its clock means nothing."""
        whole = self._with_environment(environment)
        for process, own in enumerate(values):
            self._put(whole, process, own)
        return tuple(whole.values())

    def evaluate(self, process: int | None, values: Values, environment: Values, function: Callable[[], Any]) -> Any:
        """Return the result of a function that reads the model. Without a process, it may read only the environment.

        Raise ``Disabled`` for a false guard, and ``ModelFault`` for a model error.
        """
        spend(TABLE_CALL)
        whole = vars(self.model)["_state"] = self._with_environment(environment)
        if process is not None:
            self._put(whole, process, values)
        self._process = process
        self._sent.clear()
        with LimitRecorder(is_lifted=True) as limits, self._code.applied(), self._intercepting():
            try:
                result = self.loop_counts.call(function)
            except Disabled, Unfit:
                raise
            except Exception as error:
                raise limits.error or as_model_error(error) from None
        if limits.error is not None:
            raise limits.error
        if limits.is_beyond:
            raise ModelFault(str(Beyond()))
        return result

    def execute(
        self, process: int, values: Values, environment: Values, step: Callable[[], Any], is_fault: bool
    ) -> Effect:
        """Take a step. Raises like ``evaluate``."""
        self._may_disconnect = is_fault
        try:
            self.evaluate(process, values, environment, step)
        finally:
            self._may_disconnect = False
        whole = current_state(self.model)
        changed = self._environment_in(whole)
        if changed != environment and not is_fault:
            raise Unfit("a step that is no fault changes the environment")
        return Effect(self._values(whole, process), changed, [*self._sent], self._restarted(whole, process))

    def _restarted(self, whole: dict[str, Plain], process: int) -> list[int]:
        if self._waited(whole) == self._waited(self._blank):
            return []
        restarted = [k for k, timer in self._timers if not entry(whole[timer.timeout.waited], timer.indices)]
        if any(self._layout.timers[k].process != process for k in restarted):
            raise Unfit("a step restarts a timer of another process")
        return restarted

    # The state.

    def _with_environment(self, environment: Values) -> dict[str, Plain]:
        whole = self._blank.copy()
        whole.update(zip(self._layout.environment, environment, strict=True))
        return whole

    def _environment_in(self, whole: dict[str, Plain]) -> Values:
        return tuple([whole[name] for name in self._layout.environment])

    def _put(self, whole: dict[str, Plain], process: int, values: Values) -> None:
        for (name, index), value in zip(self._layout.cells[process], values, strict=True):
            whole[name] = value if index is None else (*whole[name][:index], value, *whole[name][index + 1 :])

    def _values(self, whole: dict[str, Plain], process: int) -> Values:
        cells = self._layout.cells[process]
        return tuple([whole[name] if index is None else whole[name][index] for name, index in cells])

    # The access to it.

    @contextmanager
    def _intercepting(self) -> Iterator[None]:
        members = vars(self.model)
        members.update(read_domain=self._read, assign=self._assign, disconnect=self._disconnect)
        try:
            yield
        finally:
            del members["read_domain"], members["assign"], members["disconnect"]

    def _read(self, declaration: Any, name: str | None) -> Any:
        model = self.model
        if name in self._environment:
            self.has_read_environment = True
        elif name in self._outboxes:
            return self._outboxes[name]
        elif name in model.variables and self._index_in(name) is not None:
            whole = current_state(model)
            view = _OwnEntry(model.variables[name], whole[name], Slot(whole, name))
            view.owner = self._process
            return view
        return type(model).read_domain(model, declaration, name)

    def _assign(self, name: str, value: Any) -> None:
        model = self.model
        is_of_algorithm = name in model.variables and name not in self._environment and name not in self._outboxes
        if is_of_algorithm and self._index_in(name) is not None:
            raise Unfit(f"a step assigns {name} for all nodes")
        type(model).assign(model, name, value)

    def _index_in(self, name: str) -> int | None:
        if self._process is None or name not in self._indices[self._process]:
            raise Unfit(f"{name} is shared between processes")
        return self._indices[self._process][name]

    def _disconnect(self, node: Any, source: Any = None) -> None:
        """A run empties the links to each process that goes down."""
        if not self._may_disconnect or node != self._process or source is not None or self.model.is_up(node):
            raise Unfit("a step drops messages in transit")


class _OwnEntry(MapView):
    """A map with an entry for each process, of which only that of ``owner`` may be used."""

    __slots__ = ("owner",)
    owner: int | None

    def __getitem__(self, key: Any) -> Any:
        if key != self.owner or type(key) is not int:
            self._refuse(key)
        return super().__getitem__(key)

    def __setitem__(self, key: Any, value: Any) -> None:
        if key != self.owner or type(key) is not int:
            self._refuse(key)
        super().__setitem__(key, value)

    def __len__(self) -> int:
        return len(self._type.keys)

    @property
    def _plain(self) -> Plain:
        raise Unfit(f"a step uses {self._target().name} as a whole")

    plain = _plain

    def _refuse(self, key: Any) -> NoReturn:
        self._place(key)  # a key that is no process is a model error
        raise Unfit(f"a node uses {self._target().name} of another node")


class _Outbox(NetworkView):
    """Notes what a step sends, whether or not it gets through."""

    def __init__(self, model: Model, name: str, sent: list[tuple[Link, Plain]]) -> None:
        super().__init__(model, name, Slot({}, name))
        self._sent = sent

    def send(self, source: Any, target: Any, message: Any) -> None:
        links = self._links
        content = to_plain(links.carries, message)
        link = Link(self._name, to_plain(links.node, source), to_plain(links.node, target))
        if not links.has_link(link.source, link.target):
            raise ModelFault(links.missing_link_message(self._name))
        self._sent.append((link, content))

    def queue(self, source: Any, target: Any) -> NoReturn:
        raise Unfit(f"a step looks into {self._name}")

    count = queue
