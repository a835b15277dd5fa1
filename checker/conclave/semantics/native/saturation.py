"""Emits ``saturated_step``, which passes the successors of a state to ``engines/search/memory/kernels_gaps.py``."""

from collections.abc import Iterator
from ctypes import addressof

import numpy as np

from conclave.language.data.sizes import INT_SIZE, Size, open_sizes
from conclave.semantics.interpreter.gaps import Gaps, NumberClass
from conclave.semantics.interpreter.number_slots import Encoding, number_slots, slot_values
from conclave.semantics.native.assembly import ModuleBuilder
from conclave.semantics.native.kernels.load_kernels import load_kernels
from conclave.semantics.native.kernels.structs import NumberPlace, SaturatedClass, Saturation
from conclave.semantics.native.layout import CellPlace, StateLayout

_MAX_TABLE = 1024
"""The tables lie on the stack."""
_SATURATED_STEP = """
define i64 @saturated_step(ptr %state, ptr %out, ptr %labels, i64 %skip, ptr %kinds) {{
  %tables = alloca [{entries} x i32]
  %steps = call i64 @{step}(ptr %state, ptr %out, ptr %labels, i64 0, ptr %kinds)
  %kernel = load ptr, ptr inttoptr (i64 {kernel} to ptr)
  %count = call i64 %kernel(i64 {work}, ptr %state, ptr %out, ptr %labels, i64 %steps, ptr %tables)
  ret i64 %count
}}
"""


class NativeGaps:
    """The tables of the kernel. Code that uses them is valid while this object lives."""

    def __init__(self, gaps: Gaps, layout: StateLayout) -> None:
        self._layout = layout
        self._room = min(open_sizes(layout.system.model)[Size(INT_SIZE)], _MAX_TABLE)
        self._arrays: list[object] = []  # the structs hold only their addresses
        classes = np.array([self._class(numbers).memory for numbers in gaps.classes_in(layout.system.model)])
        self._arrays.append(classes)
        self.fields = Saturation.new(
            first=classes,
            end=classes.ctypes.data + classes.nbytes,
            words=layout.words,
            fanout=layout.system.fanout,
            limit=gaps.limit,
            room=self._room,
            has_choice=addressof(gaps.has_choice),
            lacks_room=addressof(gaps.lacks_room),
            has_too_many_choices=addressof(gaps.has_too_many_choices),
        )

    def add_step(self, module: ModuleBuilder) -> None:
        step = "reduced_step" if self._layout.system.ignored else "step"
        kernel = load_kernels().slot("saturate_successors")
        module.define(_SATURATED_STEP.format(entries=2 * self._room, step=step, kernel=kernel, work=int(self.fields)))

    def _class(self, numbers: NumberClass) -> SaturatedClass:
        layout = self._layout
        encodings = number_slots(layout.system.model)
        cells = {slot: layout.system.places[slot.variable][1][slot.leaf] for slot in numbers.slots}
        stored = {slot: cell for slot, cell in cells.items() if cell in layout.places}
        found = (place for slot, cell in stored.items() for place in _places(layout.places[cell], encodings[slot]))
        places = np.array([place.memory for place in found])
        bits = np.array(layout.masks(stored.values()), np.uint64)
        self._arrays += places, bits
        end = places.ctypes.data + places.nbytes
        highest = self._room - 1 - numbers.increase
        # A narrow ``int`` may make a cell constant, which then has no place.
        model = layout.system.model
        initial = slot_values(model, next(model.initial_states()))
        anchor = max([numbers.anchor, *(value for slot, value in initial if slot in cells and slot not in stored)])
        return SaturatedClass.new(first=places, end=end, anchor=anchor, highest=highest, bits=bits)


def _places(cell: CellPlace, encoding: Encoding) -> Iterator[NumberPlace]:
    first = cell.fields[0]
    shape = cell.shape
    if not encoding.bits:
        yield NumberPlace.new(word=first.word, shift=first.shift, mask=first.mask, offset=encoding.offset - cell.low)
        return

    mask = (1 << encoding.bits) - 1
    common = {"mask": mask, "offset": encoding.offset, "presence_word": first.word, "presence": first.shifted_mask}
    if shape is None:  # a place of a bag
        yield NumberPlace.new(word=first.word, bias=1 << first.shift, shift=first.shift + encoding.shift, **common)
        return
    for k in range(shape.capacity):
        field = first if shape.is_short else cell.fields[1 + k // shape.per_word]
        shift = field.shift + shape.bits * (k % shape.per_word) + encoding.shift
        absent = (1 << shape.bits * (k + 1)) - 1 if shape.is_short else k  # the marker, or the length
        behind = shape.capacity - 1 - k
        yield NumberPlace.new(word=field.word, shift=shift, absent=absent << first.shift, behind=behind, **common)
