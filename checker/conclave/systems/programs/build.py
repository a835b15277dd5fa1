"""Builds the model class of any actor class: on the virtual machine if it, or one of its parties, is a ``Program``.

A base class of a further kind, such as ``Executable``, returns that kind from its method ``__subject_kind__``.
"""

from functools import lru_cache

from conclave.base.errors import ModelMistake
from conclave.language.diagnostics.source_positions import class_position
from conclave.language.faults.impossible import reject_impossible_faults_of_code
from conclave.language.model import Model
from conclave.systems.actors.actor import Actor
from conclave.systems.actors.build import build_model_class, party_classes
from conclave.systems.actors.subject import ACTORS
from conclave.systems.programs.program import Program

_SUBJECT_KIND = "__subject_kind__"


@lru_cache(maxsize=16)
def models_of(classes: tuple[type[Actor], ...]) -> list[type[Model]]:
    """Return the models of a file's actor classes, except for classes that implement a party."""
    parties = {party for cls in classes for party in party_classes(cls)}
    return [model_class(cls) for cls in classes if cls not in parties]


def model_class(cls: type[Actor]) -> type[Model]:
    for party in party_classes(cls):
        if hasattr(party, _SUBJECT_KIND):
            problem = f"{party.__name__} can only be a node, and not a party"
            raise ModelMistake(problem, "write the party as a subclass of Actor", class_position(cls))
    if hasattr(cls, _SUBJECT_KIND):
        return build_model_class(cls, getattr(cls, _SUBJECT_KIND)())
    kind = ACTORS
    if any(issubclass(member, Program) for member in (cls, *party_classes(cls))):
        from conclave.systems.programs.subject import PROGRAMS  # plain actors should not wait for the whole machine

        kind = PROGRAMS
    model = build_model_class(cls, kind)
    reject_impossible_faults_of_code(cls, party_classes(cls), model, is_program=kind is not ACTORS)
    return model
