"""Compiles all of a model, so that ``language/classes/probing.py`` sees which parameters it reads."""

from conclave.engines.liveness.resolve import resolve_atoms
from conclave.language.formulas.formula import atoms_of
from conclave.language.model import Model
from conclave.language.timeouts.waits import has_waits, without_fine_ticks
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.requests.property_selection import select_properties


def compile_probe(model: Model) -> None:
    if has_waits(model):
        model = without_fine_ticks(model)
    selection = select_properties(model)
    system = compile_model(model, list(selection.states))
    for _, formula in selection.temporal:
        for atom in atoms_of(resolve_atoms(model, formula)).values():
            system.compile_predicate(atom.name, atom.predicate, atom.arguments)
