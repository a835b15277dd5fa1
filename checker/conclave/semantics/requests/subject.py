"""``Subject``: what is being checked, as its author wrote it. That is a model of rules, actors, or programs.

Every subject is a ``Model`` to the engines. Whatever else differs between the three is asked here, so that engines and
reports need not know which one they have. ``systems/actors/subject.py`` and ``systems/programs/subject.py`` have the
other two.
"""

from __future__ import annotations

import math
from abc import ABC, abstractmethod
from collections.abc import Callable, Mapping, Sequence
from contextlib import AbstractContextManager, nullcontext
from typing import TYPE_CHECKING, Any, ClassVar, NamedTuple, TypeVar

from conclave.base.errors import UsageError
from conclave.language.classes.declarations import SUBJECT
from conclave.language.data.sizes import with_large_sizes
from conclave.language.data.types import Type
from conclave.language.data.values import TypeView, show_nested
from conclave.language.diagnostics.source_positions import position_of
from conclave.language.election import Election
from conclave.language.model import Model
from conclave.semantics.traces.step_wording import BY_NUMBER, StepWording

if TYPE_CHECKING:
    from conclave.base.errors import Position
    from conclave.language.model import Rule
    from conclave.language.properties import Property
    from conclave.language.steps import Step
    from conclave.semantics.requests.request import Request
    from conclave.semantics.results.verdict import Run
    from conclave.semantics.traces.timeline import Timeline
    from conclave.semantics.traces.trace import Trace, TraceStep

T = TypeVar("T")

EngineCall = Callable[["Request", str], "Run"]
"""Runs the engine of this name, and enlarges open sizes until they suffice."""


class Advice(NamedTuple):
    """A remedy, and the place in the author's file to which it applies."""

    remedy: str
    position: Position | None


class Subject(ABC):
    """The subject of one bound model. What does not depend on parameters belongs to the class."""

    has_compiled_steps: ClassVar[bool]
    """Whether the compiler sees what a step does, and not just a call of Python.

    Only then can symmetry and dead variables be proved, and is there machine code to audit.
    """
    has_portable_states: ClassVar[bool]
    """Whether a state means the same in another process, so that results can be cached or computed there."""
    has_editable_rules: ClassVar[bool]
    """Whether the rules and variables are the author's, so that advice may name them and mutants can change them."""
    holds_objects: ClassVar[bool]
    """Whether states and messages are Python objects, which a sequence diagram alone does not show."""
    can_share_traces: ClassVar[bool] = True
    """Whether a trace also fits other bindings of the same configuration, such as one with larger sizes."""
    max_reordered_steps: ClassVar[float] = math.inf
    """A longer counterexample is shown in the order in which it was found."""
    machine_version: ClassVar[int | None] = None
    """The version of the virtual machine, if the numbers of states depend on one."""
    hidden_variables: ClassVar[frozenset[str]] = frozenset()
    """Variables of the model that mean nothing to the author."""
    has_timeline: ClassVar[bool] = False
    """Whether runs are shown as timelines, so that the rules and variables of the model appear nowhere."""
    sizing_limits: ClassVar[Mapping[str, Any]] = {}
    """The fields of a ``Request`` that keep a search for sizes short."""
    has_live_runs: ClassVar[bool] = False
    """Whether ``--engine simulate`` finds violations much sooner than a search."""
    can_explain_assertions: ClassVar[bool] = True
    """Whether the test of an assertion can be evaluated apart from its step. That of a program may wait."""
    refused_faults: ClassVar[frozenset[str]] = frozenset()
    """The parameters of faults that the model inherits, but that no subject of this kind accepts."""

    def __init__(self, model: Model) -> None:
        self.model = model

    @classmethod
    def of(cls, model: Model) -> Subject:
        return cls(model)

    # Checking

    @abstractmethod
    def check(self, request: Request, engine: str, call: EngineCall) -> Run:
        """Have an engine answer a request, then confirm its traces and audit its proofs.

        Raise ``UsageError`` if the engine does not apply to this subject.
        """

    @abstractmethod
    def explain_growth(self, result: Run) -> Run:
        """Add to the verdicts of an unfinished search what keeps growing, unless the engine has done so."""

    def left_out_by_default(self) -> dict[str, str]:
        """Return the properties that are checked only on request, each with the reason."""
        return {}

    def idle_faults(self) -> dict[str, str]:
        """Return the faults that no step so far would have noticed, by parameter, each with the reason."""
        return {}

    def preloaded(self) -> AbstractContextManager[None]:
        """Return a context in which forked processes bind this model with more faults sooner."""
        return nullcontext()

    def speculation(self) -> AbstractContextManager[None]:
        """Return a context for steps from states that may be unreachable. It may abandon its block."""
        return nullcontext()

    # Binding again

    def for_search(self) -> Model:
        """Return the model in a form whose states can be compared, and so searched."""
        return self.model

    @abstractmethod
    def for_single_runs(self, fit_sizes: Callable[[Model], Model]) -> Model:
        """Return the model with sizes that no walk by hand exceeds. ``fit_sizes`` finds sizes by a short search."""

    @abstractmethod
    def for_page(self, properties: Sequence[str], call: EngineCall) -> Model:
        """Return the model in a form whose steps and ``properties`` a page can compute without Python."""

    def fresh(self) -> Model:
        """Return the same configuration without anything that a check has left in it."""
        return self.model

    # Saved runs

    def replay_setup(self) -> dict[str, Any]:
        """Return, for JSON, what the steps of a run depend on apart from the parameters."""
        return {}

    def replaying(self, setup: Mapping[str, Any], attempt: Callable[[Model, int], T]) -> T:
        """Call ``attempt`` with a model that fits ``setup``, and the number of its ticks in one tick of the run."""
        return attempt(self.model, 1)

    def confirm(self, trace: Trace) -> None:  # noqa: B027
        """Raise ``ModelMistake`` if the author's code does not take the steps that the interpreter has looked up."""

    # Source code

    @classmethod
    @abstractmethod
    def served_class(cls, model: type[Model], name: str) -> type:
        """Return the class that ``conclave serve`` runs. Raise ``UsageError`` if there is none."""

    @abstractmethod
    def source_classes(self) -> list[type]:
        """Return the classes whose methods a report shows."""

    @abstractmethod
    def prepared_step(self, step: TraceStep) -> AbstractContextManager[Callable[[], object]]:
        """Return a context with a function that executes the author's code of one step again."""

    def prepared_property(self, prop: Property, trace: Trace) -> AbstractContextManager[Callable[[], object]]:
        """Return a context with a function that executes the author's code of a state property at the end of a run."""
        from conclave.semantics.interpreter.interpreter import Interpreter

        return nullcontext(lambda: Interpreter(self.model).evaluate(prop.function, trace.states[-1]))

    def source_function(self, function: Callable[..., Any]) -> Callable[..., Any]:
        """Return the function of a property as its author wrote it."""
        return function

    @abstractmethod
    def debugger(self) -> Callable[[Trace], None]:
        """Return the function that replays a trace under ``pdb``. Raise ``UsageError`` if there is none."""

    # Descriptions

    def variables_in(self, trace: Trace) -> set[str]:
        """Return the paths of the author's variables in a run."""
        return set(self.model.variables)

    def value_formatter(self, trace: Trace) -> Callable[[Any], str | None]:
        """Return the function that formats values at the end of a run. It returns None for the model and for types."""
        return lambda value: None if isinstance(value, Model | Type | TypeView | range) else show_nested(value)

    @abstractmethod
    def idle_remedy(self, usual: str) -> str:
        """Return the remedy for a model with only one state, given the ``usual`` one for rules."""

    @abstractmethod
    def leaderless_advice(self) -> Advice | None:
        """Return what to look at if no node ever leads; None if no leader is expected."""

    def leaderless_cause(self) -> str:
        """Return a clause about what may have kept all nodes from leading, if the search has seen anything."""
        return ""

    @abstractmethod
    def describe_growing_link(self, network: str, source: str, target: str, usual: str) -> tuple[str, str]:
        """Return the name of a link on which messages pile up, and the remedy, given the ``usual`` one for rules."""

    def networked_parties(self) -> Sequence[int]:
        """Return the parties that a partition divides, as it does the nodes."""
        return ()

    def timeline(self, trace: Trace, everything: bool = False) -> Timeline | None:
        """Return a run in seconds and lines of source, if its steps mean nothing to the author."""
        return None

    def stepwise_timeline(self, trace: Trace, first: int = 1) -> Timeline | None:
        """Like ``timeline``, with exactly one entry for each step from number ``first`` on."""
        return None

    def describe_step(self, rule: Rule, step: Step) -> tuple[str, str] | None:
        """Return who takes a step and what it does, in the words of a timeline, but without its message."""
        return None

    def explain_invariant(self, trace: Trace, prop: Property) -> str | None:
        """Return why a run violates an invariant; None if that is to be said in steps and variables."""
        return None

    def corrections_since(self, machine_version: int) -> dict[str, str]:
        """After a search, return the properties that an earlier machine may have found violated wrongly, and why."""
        return {}

    def step_wording(self, trace: Trace) -> StepWording:
        """Return the words for the steps of a run, in the terms in which the run is shown."""
        return BY_NUMBER


class RuleSubject(Subject):
    """A model whose rules the author wrote. The engines audit its compiled steps and replay its traces themselves."""

    has_compiled_steps = True
    has_portable_states = True
    has_editable_rules = True
    holds_objects = False

    def check(self, request: Request, engine: str, call: EngineCall) -> Run:
        return call(request, engine)

    def explain_growth(self, result: Run) -> Run:
        return result

    def for_single_runs(self, fit_sizes: Callable[[Model], Model]) -> Model:
        return with_large_sizes(self.model)

    def for_page(self, properties: Sequence[str], call: EngineCall) -> Model:
        return self.model

    @classmethod
    def served_class(cls, model: type[Model], name: str) -> type:
        raise UsageError(f"{name} is a model, which can only be checked: write an Actor (conclave help actors)")

    def source_classes(self) -> list[type]:
        return [type(self.model)]

    def prepared_step(self, step: TraceStep) -> AbstractContextManager[Callable[[], object]]:
        from conclave.semantics.interpreter.interpreter import Interpreter

        interpreter = Interpreter(self.model)
        return nullcontext(lambda: interpreter.perform(step.before, step.step))

    def debugger(self) -> Callable[[Trace], None]:
        raise UsageError("--debug replays the code of an Actor; for a model, --all shows what each step changes")

    def idle_remedy(self, usual: str) -> str:
        return usual

    def leaderless_advice(self) -> Advice | None:
        if not isinstance(self.model, Election):
            return None
        remedy = "check is_leader, and the guards of the steps that make a leader"
        return Advice(remedy, position_of(type(self.model).is_leader))

    def describe_growing_link(self, network: str, source: str, target: str, usual: str) -> tuple[str, str]:
        return f"the link of {network} from {source} to {target}", usual


def subject_class(model: type[Model]) -> type[Subject]:
    """Return the kind of subject that a model class stands for."""
    kind: type[Subject] = getattr(model, SUBJECT, RuleSubject)
    return kind


def subject_of(model: Model) -> Subject:
    return subject_class(type(model)).of(model)
