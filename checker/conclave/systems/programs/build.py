"""Builds the model class of any actor class: of an ``Executable``, of one with a ``Program``, or of plain actors."""

from functools import lru_cache

from conclave.base.errors import ModelMistake
from conclave.language.diagnostics.source_positions import class_position
from conclave.language.model import Model
from conclave.systems.actors.actor import Actor
from conclave.systems.actors.build import build_model_class, party_classes
from conclave.systems.actors.subject import ACTORS
from conclave.systems.executables.executable import Executable
from conclave.systems.programs.program import Program


@lru_cache(maxsize=16)
def models_of(classes: tuple[type[Actor], ...]) -> list[type[Model]]:
    """Return the models of a file's actor classes, except for classes that implement a party."""
    parties = {party for cls in classes for party in party_classes(cls)}
    return [model_class(cls) for cls in classes if cls not in parties]


def model_class(cls: type[Actor]) -> type[Model]:
    if issubclass(cls, Executable):
        from conclave.systems.executables.subject import EXECUTABLES

        return build_model_class(cls, EXECUTABLES)
    for party in party_classes(cls):
        if issubclass(party, Executable):
            problem = f"{party.__name__} is an Executable, which can only be a node"
            raise ModelMistake(problem, "write the party as a subclass of Actor", class_position(cls))
    if not any(issubclass(member, Program) for member in (cls, *party_classes(cls))):
        return build_model_class(cls, ACTORS)

    from conclave.systems.programs.subject import PROGRAMS  # plain actors should not wait for the whole machine

    return build_model_class(cls, PROGRAMS)
