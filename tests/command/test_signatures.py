"""Python's tools for introspection work on every public name, though its annotations name what is slow to load."""

import inspect
import pydoc
import subprocess
import sys
import typing
from collections.abc import Iterator
from typing import Any

import pytest

import conclave
from conclave import errors
from conclave.actors import blocking, runtime, serve

pytestmark = pytest.mark.quick


def callables(value: Any) -> Iterator[Any]:
    """Yield a function, or a class and its public methods and properties."""
    if not inspect.isclass(value):
        yield from filter(callable, [value])
        return
    # Like ValueError, an exception without a constructor of its own has no signature.
    if not issubclass(value, BaseException) or inspect.isfunction(value.__init__):
        yield value
    for name, member in inspect.getmembers_static(value):
        function = member.fget if isinstance(member, property) else getattr(member, "__func__", member)
        if inspect.isfunction(function) and (name == "__init__" or not name.startswith("_")):
            yield function


@pytest.mark.parametrize("module", [conclave, errors, blocking, runtime, serve], ids=lambda module: module.__name__)
def test_every_public_name_has_a_signature_and_type_hints(module: Any) -> None:
    found = [one for name in module.__all__ for one in callables(getattr(module, name))]
    assert found
    for one in found:
        inspect.signature(one)
        typing.get_type_hints(one)


def test_the_annotations_are_the_classes_of_the_results() -> None:
    from conclave.semantics.results.verdict import Run

    assert inspect.signature(conclave.check).return_annotation is Run
    assert "-> api_types.Run" in pydoc.render_doc(conclave.check)


def test_importing_a_function_loads_none_of_these_classes() -> None:
    script = "import sys; from conclave import check; assert 'conclave.command.api_types' not in sys.modules"
    subprocess.run([sys.executable, "-c", script], check=True, timeout=120)
