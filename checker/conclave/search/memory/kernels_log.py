"""Logs transitions during the search, so that the state graph needs no second expansion.

Each shard logs the transitions out of its states, one word each. The high half is the label. The low half is the
target: its ID, with the index of its shard in the lowest bits. The ID is filled in at the end of the round, from the
queue in which the target was looked up.
"""

from __future__ import annotations

from conclave.native.kernels.kernel_language import Word, export, outline
from conclave.native.kernels.structs import MAX_SHARDS, Control, Graph, QueueEntry, Shard, SuccessorRecord
from conclave.search.memory.kernels_batch import successor_bytes
from conclave.search.memory.kernels_query import advance_graph, number_offset
from conclave.search.memory.kernels_tree import owner_shard

_SHARD_BITS = MAX_SHARDS.bit_length() - 1
_LOW = 0xFFFFFFFF


@outline
def log_labels(shard: Shard, parent: int, count: int, edges: int) -> None:
    """Log the labels of a batch that starts at ``parent``. Logging stops if the log is full."""
    first = shard.transitions
    if max(first + edges, parent + count) > shard.log_capacity:
        shard.log_capacity = 0
        return
    for k in range(count):
        shard.log_ends[parent + k] = first + shard.parents[k]
    for k in range(edges):
        shard.log[first + k] = Word(shard.labels[k]) << 32


@outline
def log_owners(control: Control, shard: Shard, edges: int, records_end: int) -> None:
    """Log the shard of each successor of a batch. Logging stops if an edge was skipped."""
    stride = successor_bytes(control)
    if records_end != shard.successors + edges * stride:
        shard.log_capacity = 0
        return
    for k in range(edges):
        owner = owner_shard(SuccessorRecord(shard.successors + k * stride).hash_sum, control.shard_count)
        shard.log[shard.transitions + k] |= Word(owner)


@outline
def log_targets(shard: Shard) -> None:
    """Log the IDs of this round's successors. Overwrites the queue lengths."""
    log = shard.log
    for owner in range(MAX_SHARDS):
        shard.lengths[owner] = 0
    for edge in range(shard.logged, shard.transitions):
        owner = int(log[edge]) & (MAX_SHARDS - 1)
        log[edge] |= QueueEntry(shard.queues[owner] + QueueEntry.bytes * shard.lengths[owner]).kind << _SHARD_BITS
        shard.lengths[owner] += 1
    shard.logged = shard.transitions


@export
def link_from_log(control: Control, graph: Graph, level: int, index: int, begin: int, end: int) -> int:
    """Do the work of ``link`` from a complete log."""
    shard = control.shards[index]
    first = 0
    if begin > 0:
        first = shard.log_ends[begin - 1]
    graph.offsets[0] = 0
    for state in range(begin, end):
        graph.offsets[state - begin + 1] = shard.log_ends[state] - first
    if graph.offsets[end - begin] > graph.capacity:
        return 1
    for k in range(graph.offsets[end - begin]):
        entry = shard.log[first + k]
        owner = int(entry) & (MAX_SHARDS - 1)
        state = int(entry & _LOW) >> _SHARD_BITS
        graph.labels[k] = int(entry >> 32)
        graph.targets[k] = state + number_offset(graph, level, owner, state, control.shard_count)
    advance_graph(graph, end - begin, graph.offsets[end - begin])
    return 0
