"""The subject of a check is what its author wrote: a model of rules, actors, programs, or executable nodes.

Every subject is a ``Model`` to the engines. Whatever else differs between them is asked of a ``SubjectInterface``,
as in ``Traits.of(model).has_compiled_steps``, so that engines and reports need not know which one they have.
"""

from typing import ClassVar, Self

from conclave.language.model import Model
from conclave.language.timeouts.timing import timing_of

IMPLEMENTATIONS = "__conclave_implementations__"
"""The attribute of a generated model class that lists its implementations. The first that fits is taken."""


class SubjectInterface:
    """What one kind of caller needs of a subject.

    Each direct subclass is an interface, and also its implementation for models of rules. Those for the other
    subjects are in ``subject.py`` of their package in ``systems/``.
    """

    fits: ClassVar[type[Model]] = Model
    """The models for which this implementation may be taken."""

    def __init__(self, model: Model) -> None:
        self.model = model

    @classmethod
    def of(cls, model: Model) -> Self:
        return cls.of_class(type(model))(model)

    @classmethod
    def of_class(cls, model_class: type[Model]) -> type[Self]:
        """Return the implementation for a model class. Its class attributes do not depend on parameters."""
        implementations: tuple[type[SubjectInterface], ...] = getattr(model_class, IMPLEMENTATIONS, ())
        for implementation in implementations:
            if issubclass(implementation, cls) and issubclass(model_class, implementation.fits):
                return implementation
        return cls


class Traits(SubjectInterface):
    """What engines and reports may assume of a subject."""

    has_compiled_steps: ClassVar[bool] = True
    """Whether the compiler sees what a step does, and not just a call of Python.

    Only then can symmetry and dead variables be proved, and is there machine code to audit.
    """
    has_portable_states: ClassVar[bool] = True
    """Whether a state means the same in another process, so that results can be cached or computed there."""
    has_editable_rules: ClassVar[bool] = True
    """Whether the rules and variables are the author's, so that advice may name them and mutants can change them."""
    bounding_parameters: ClassVar[tuple[str, ...]] = ()
    """Those that widen the bounds, if the rules are not the author's."""
    holds_objects: ClassVar[bool] = False
    """Whether states and messages are Python objects, which a sequence diagram alone does not show."""
    has_timeline: ClassVar[bool] = False
    """Whether runs are shown as timelines, so that the rules and variables of the model appear nowhere."""
    has_live_runs: ClassVar[bool] = False
    """Whether ``--engine simulate`` finds violations much sooner than a search.

    Such a run fits no other binding of its configuration: it counts in its own ticks, and has seeds for choices.
    """
    is_explorable: ClassVar[bool] = True
    """Whether ``conclave explore`` works, so that a report may offer it."""
    suite_runs: ClassVar[int | None] = None
    """How many random runs a suite takes by default, if they are far slower than those of compiled steps."""
    machine_version: ClassVar[int | None] = None
    """The version of the virtual machine, if the numbers of states depend on one."""

    def tick_length(self) -> int | None:
        """Return the length of a tick in the subject's unit of time, if it has one."""
        clock = timing_of(self.model)
        return clock.resolution if clock.has_durations else None
