"""Users combine released classes, so each keeps its ancestors, in their order."""

import builtins
import inspect
from pathlib import Path

import pytest

from conclave.models.lamport import Lamport, LamportLiteral
from conclave.models.plain.lamport import PlainLamport
from tests.language.own_names import meaning
from tests.released.ancestors import public_classes

pytestmark = pytest.mark.quick


def test_every_released_class_keeps_its_ancestors() -> None:
    classes = vars(builtins) | public_classes()
    for line in (Path(__file__).parent / "ancestors.txt").read_text().splitlines():
        released = [classes[name] for name in line.split()]
        assert [base for base in released[0].__mro__ if base in released] == released, line


class Quiet(LamportLiteral):
    def may_stand(self, i):
        return i != 0 and super().may_stand(i)


def test_a_change_of_the_literal_form_applies_to_the_corrected_one() -> None:
    class Combined(Quiet, Lamport):
        pass

    class Direct(Lamport):
        def may_stand(self, i):
            return i != 0 and super().may_stand(i)

    assert meaning(Combined(n=2, crashes=1)) == meaning(Direct(n=2, crashes=1))


@pytest.mark.parametrize("name", [name for name, value in vars(LamportLiteral).items() if inspect.isfunction(value)])
def test_the_literal_form_hides_no_change_of_the_plain_one(name: str) -> None:
    def changed(self, *arguments):
        pass

    variant = type("Variant", (PlainLamport,), {name: changed})
    for bases in ((variant, Lamport), (Lamport, variant)):
        assert getattr(type("Combined", bases, {}), name) is changed
