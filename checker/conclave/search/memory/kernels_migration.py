"""Kernels that convert the stored states to another root layout or another tree."""

from __future__ import annotations

from conclave.native.kernels.fields import Structs
from conclave.native.kernels.kernel_language import Word, export, kernel
from conclave.native.kernels.structs import BATCH, ID_BLOCK, BitMove, Control, Scratch, Tree
from conclave.search.memory.kernels_batch import batch_state, load_batch
from conclave.search.memory.kernels_rows import lacks_capacity
from conclave.search.memory.kernels_tree import (
    compress_unrelated,
    record_at,
    replace_root,
    root_at,
    store_root,
)


@export
def repack(roots: int, old_nibbles: int, count: int, moves: Structs[BitMove], move_count: int, new_nibbles: int) -> int:
    """Rearrange the bits of ``count`` packed roots in place, and change their size."""
    for i in range(count):
        k = i if new_nibbles <= old_nibbles else count - 1 - i  # never overwrite a root before it is read
        root = root_at(roots, old_nibbles, k)
        repacked = Word(0)
        for j in range(move_count):
            repacked |= (root >> moves[j].begin & moves[j].mask) << moves[j].target
        replace_root(roots, new_nibbles, k, repacked)
    return 0


@export
def recompress(control: Control, scratch: Scratch, roots: int, begin: int, end: int, tree: Tree, target: int) -> int:
    """Compress states in another ``tree`` while it has capacity, and write their new roots to ``target``.

    Return the first state that was not converted.
    """
    headroom = (BATCH + ID_BLOCK) * control.threads
    for first in range(begin, end, BATCH):
        if lacks_capacity(tree, headroom):
            return first
        count = min(BATCH, end - first)
        load_batch(control, scratch, roots, first, count)
        recompress_batch(control, scratch, count, tree, target, first)
    return end


@kernel
def recompress_batch(control: Control, scratch: Scratch, count: int, tree: Tree, target: int, begin: int) -> None:
    """Write the roots of the loaded batch in ``tree`` to ``target``, from index ``begin`` on."""
    compress_unrelated(tree, scratch, batch_state(control, scratch, 0), batch_state(control, scratch, 1), count)
    for k in range(count):
        store_root(target, tree.root_nibbles, begin + k, record_at(tree, scratch, k).root)
