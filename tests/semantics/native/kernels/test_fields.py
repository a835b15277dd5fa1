"""Structs: kernels and Python see the same fields, and mixing them up is an error."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import numpy as np
import pytest

from conclave.semantics.native.kernels.fields import Struct, Structs, cache_padded, inline_array
from conclave.semantics.native.kernels.kernel_compiler import KernelError, compile_kernels
from conclave.semantics.native.kernels.kernel_language import Halves, Kernel, Longs, Word, address_of
from conclave.semantics.native.kernels.kernel_machine import fetch_add
from conclave.semantics.native.kernels.load_kernels import Kernels, compile_object

pytestmark = pytest.mark.quick


class Wheel(Struct):
    """Part of a cart."""

    turns: int
    mask: Word


class Cart(Struct, lines=True):
    """Something with fields of every kind."""

    weight: int
    loads: Longs = inline_array(3)
    wheels: Structs[Wheel]
    spare: Wheel
    labels: Halves
    pushes: int = cache_padded()
    last: int


class Wagon(Cart):
    """A cart with more."""

    horses: int


def drive(cart: Cart, far: int) -> int:
    cart.weight += far
    cart.loads[2] = cart.loads[0] + cart.loads[1]
    for k in range(4):
        cart.wheels[k].turns += k * far
    cart.spare.mask |= 1 << 63
    cart.labels[1] = 7
    cart.last = int(cart.spare) - int(cart.wheels[1])
    return fetch_add(address_of(cart.pushes), 2)


def drive_wagon(wagon: Wagon, far: int) -> int:
    wagon.horses -= 1
    return drive(wagon, far) + int(wagon.spare.mask >> 63) + Wheel.bytes


def test_kernels_and_python_see_the_same() -> None:
    native = Kernels(compile_object(compile_kernels([Kernel(one, is_exported=True) for one in (drive, drive_wagon)])))
    memory, labels = np.zeros((4, Wheel.size), np.int64), np.zeros(3, np.uint32)
    wheels = [Wheel(row) for row in memory]
    wagon = Wagon.new(weight=100, wheels=memory, spare=wheels[3], labels=labels, pushes=5, horses=2, last=-1)
    wagon.loads[0], wagon.loads[1] = 30, 4
    assert native.drive_wagon(wagon, 10) == 5 + 1 + 16
    assert (wagon.weight, wagon.pushes, wagon.horses, wagon.last) == (110, 7, 1, 2 * Wheel.bytes)
    assert [wagon.loads[k] for k in range(3)] == [30, 4, 34]
    assert [wheel.turns for wheel in wheels] == [0, 10, 20, 30]
    assert [wheel.mask for wheel in wheels] == [0, 0, 0, 1 << 63]
    assert labels.tolist() == [0, 7, 0]
    before = wagon.copy()
    wagon.weight = -3
    assert (before.weight, wagon.weight) == (110, -3)


def test_offsets() -> None:
    """A number that many threads write has a line of the cache to itself, and a struct of lines fills them."""
    places = {name: field.offset for name, field in Wagon.fields.items()}
    assert places["loads"] == 1 and places["wheels"] == 4
    assert places["pushes"] % 8 == 0 and places["last"] == places["pushes"] + 8
    assert (Cart.size % 8, places["horses"], Wagon.size) == (0, Cart.size, Cart.size + 1)


def mixes_structs(cart: Cart) -> int:
    cart.spare = cart  # type: ignore[assignment]
    return 0


def needs_a_wagon(cart: Cart) -> int:
    return drive_wagon(cart, 1)  # type: ignore[arg-type]


def takes_a_number(cart: Cart) -> int:
    return drive(cart.weight, 1)  # type: ignore[arg-type]


def has_no_such_field(cart: Cart) -> int:
    return cart.wings  # type: ignore[no-any-return]


def mixes_signs(wheel: Wheel) -> int:
    wheel.mask = wheel.turns
    return 0


def writes_a_whole_array(cart: Cart, loads: Longs) -> int:
    cart.loads = loads
    return 0


@pytest.mark.parametrize(
    ("function", "problem"),
    [
        (mixes_structs, "Cart where Wheel is needed"),
        (needs_a_wagon, "Cart where Wagon is needed"),
        (takes_a_number, "int where Cart is needed"),
        (has_no_such_field, "Cart has no field wings"),
        (mixes_signs, "int where Word is needed"),
        (writes_a_whole_array, "written part by part"),
    ],
)
def test_invalid_struct_use_is_rejected(function: Callable[..., Any], problem: str) -> None:
    with pytest.raises(KernelError, match=problem):
        compile_kernels([Kernel(function), Kernel(drive), Kernel(drive_wagon)])


def test_no_such_field_in_python() -> None:
    with pytest.raises(AttributeError, match="wings"):
        Wheel.new().wings  # type: ignore[attr-defined]  # noqa: B018
    with pytest.raises(AttributeError, match="Wheel has no field wings"):
        Wheel.new(wings=2)
