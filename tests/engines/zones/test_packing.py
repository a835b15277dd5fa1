"""A stored zone has exactly the DBM that went in, and takes little memory."""

from __future__ import annotations

import numpy as np
import pytest

from conclave.engines.search.memory.allocation import reserve
from conclave.engines.zones import kernels_packing
from conclave.engines.zones.kernels_matrix import MAX_CLOCKS, UNBOUNDED
from conclave.engines.zones.kernels_packing import OVERRUN, PALETTE_BYTES, encode_entries, packed_bytes, write_packed
from conclave.semantics.native.kernels.kernel_compiler import compile_kernels
from conclave.semantics.native.kernels.kernel_language import Ints, Kernel, kernels
from conclave.semantics.native.kernels.load_kernels import Kernels, compile_object

UNTOUCHED = -77


def call_pack(dbm: Ints, size: int, scratch: Ints, packed: Ints) -> int:
    values = encode_entries(dbm, size, scratch)
    write_packed(dbm, size, scratch, values, packed)
    return packed_bytes(size, values)


@pytest.mark.soundness
@pytest.mark.parametrize("optimized", [True, False])
def test_packing_loses_nothing_and_keeps_to_its_bytes(optimized):
    own = [kernel for kernel in kernels if kernel.function.__module__ == kernels_packing.__name__]
    native = Kernels(compile_object(compile_kernels([*own, Kernel(call_pack, is_exported=True)]), optimized=optimized))
    random = np.random.default_rng(0)
    scratch = reserve(PALETTE_BYTES, np.uint8)
    for size in (1, 2, 3, 8, 17, MAX_CLOCKS - 1):
        for values in (*range(1, 19), 256, 257, size**2):
            palette = [UNBOUNDED, 0, -1, *random.integers(-UNBOUNDED, UNBOUNDED, values)][:values]
            dbm = random.permutation(np.resize(palette, size**2)).astype(np.int32)
            packed = np.full(2 * dbm.size + 32, UNTOUCHED, np.int32)
            used = native.call_pack(dbm.copy(), size, scratch, packed)
            assert (packed[used // 4 :] == UNTOUCHED).all()
            assert values > 16 or used <= 8 + 4 * values + dbm.size / 2

            unpacked = np.full(dbm.size + OVERRUN + 1, UNTOUCHED, np.int32)
            native.unpack_dbm(packed, size, unpacked)
            assert (unpacked[: dbm.size] == dbm).all() and unpacked[-1] == UNTOUCHED
