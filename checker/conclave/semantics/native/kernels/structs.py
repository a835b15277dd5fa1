"""Structs and constants shared by Python and the search kernels: the search, its shards and its compression tree.

Python allocates these structs and fills them in, and a kernel gets their addresses; ``fields.py`` derives the layout
for both from the annotations. Start with ``Control``, the root of an in-memory search. It points to the compiled
model, to the ``Tree`` that compresses each state to a *root* of at most 64 bits, and to the ``Shard`` structs, each
with a part of the visited set. Fields that several threads write have cache lines of their own.
"""

from __future__ import annotations

from conclave.semantics.native.kernels.fields import Struct, Structs, cache_padded, inline_array
from conclave.semantics.native.kernels.kernel_language import Bytes, Halves, Longs, Word, Words

MAX_SHARDS = 8

# The kind of a label holds its rule in the upper bits and its sleep-set group in the lowest bits.
GROUP_BITS = 5
MAX_GROUPS = 1 << GROUP_BITS
MARK_BIT = 61  # of a step's ``skip``: mark the labels of the steps that shift counters
KIND_BITS = 24  # low bits of a queue entry; the hash key is stored above them during a lookup
NEEDS_CHECK_BIT = KIND_BITS - 1  # set if the step may have changed the value of an invariant

LANES = 8  # words compared at once; this many words must be readable past the end of a state
BATCH = 48  # maximum number of states expanded together
LOOKUPS = 96  # approximate number of successors per batch
ID_BLOCK = 64  # row IDs that a shard reserves at once, so that their hash bytes fill a cache line

CACHE_LINE = 64  # bytes per cache line, and per bucket
SLOTS_24 = 16  # slots per bucket with 24-bit state IDs
SLOTS_28 = 14  # slots per bucket with 28-bit state IDs

PER_CHECK = 62  # properties per part; one call of the check function evaluates one part

# The situation of a state determines which properties are checked in it.
EVERY_STATE = 0
QUIESCENT = 1  # only faults are enabled
TERMINAL = 2  # no step is enabled, except deliveries that may never happen
TO_DECIDE = 3  # not a situation: the search may stop once all properties in this mask are violated

# Phases of a round.
EXPAND = 0
ABSORB = 1

# Progress of a shard in the current round.
TO_EXPAND = 0
TO_ABSORB = 1
ABSORBED = 2

# Return codes of the kernels.
RUNNING = 0
PAUSED = 1
FINISHED = 2
FAILED = 3
NEEDS_CAPACITY = 4
ALL_VIOLATED = 5
ABORTED = 6
TO_EXCHANGE = 7


class Checks(Struct):
    """The compiled properties, and the situations in which each is checked."""

    check: int  # address of the check function
    partitions: int
    masks: Words  # by situation and part: the properties to check


class Violations(Struct):
    """The violations found so far among the properties of one part."""

    violated: Word  # mask of the violated properties
    first: Longs = inline_array(PER_CHECK)  # by property: the first violating state


class IdRange(Struct):
    """Row IDs that a shard has reserved in one dictionary."""

    next: int
    end: int


class TreeNode(Struct, lines=True):
    """A dictionary of the compression tree. A leaf's rows hold state words; a pair's rows hold two row IDs."""

    number: int  # index in the tree
    rows: int  # address of the rows
    table: int  # address of the hash table
    entries: int  # size of the hash table
    limit: int  # maximum number of rows before it must grow
    width: int  # leaf: words per row
    offset: int  # leaf: byte offset of its words in a state, if they are contiguous
    salt: int  # address of two random words per word, in alternating blocks of eight
    left: int  # pair: indices of its children
    right: int
    shift: Word  # position of its row ID in a root
    mask: Word  # mask of that ID
    members: Word  # pair: mask of the leaves below it
    scattered: Longs  # leaf: byte offset of each word in a state; null if they are contiguous
    stride: int  # bytes per row
    reach: int  # byte offset of the last word that is read from a row
    hash_bytes: Bytes  # leaf: the low byte of each row's hash
    tags: int  # mask of the tag in a table entry
    split: Word  # pair: width of the right child's ID, which occupies the low bits of a row
    count: int = cache_padded()  # rows stored


class Tree(Struct):
    """The compression tree: see ``engines/search/memory/kernels_tree.py``."""

    leaves: int  # 0 if a state is a single word, which is its own root
    nodes: Structs[TreeNode]  # the leaves, then the pairs; children precede their parent
    node_count: int
    tops: Longs  # the nodes whose row IDs make up a root
    top_count: int
    changes: Words  # by block of eight words and mask of its changed words: the changed leaves
    root_nibbles: int  # size of a stored root


class BitMove(Struct):
    """Moves a row ID from one bit position of a root to another."""

    begin: Word
    mask: Word
    target: Word


class SuccessorRecord(Struct):
    """A successor being compressed. The row IDs of its tree nodes follow it in memory."""

    kind: int
    root: Word
    hash_sum: int  # sum of the hashes of its words, which selects the shard
    changed: Word  # mask of the leaves that differ from the parent's


class Lookup(Struct):
    """A pending dictionary lookup for one tree node of a successor."""

    result: Longs  # where to write the row ID
    node: TreeNode
    content: Word  # leaf: address of its words; pair: the IDs of its children
    hashed: Word
    entry: int  # address of the table entry being probed; initially, of the successor


class QueueEntry(Struct):
    """A successor in the queue to the shard that owns it."""

    root: Word
    kind: Word  # during the lookup, the hash key is stored above it; afterwards it holds the state's ID


class Scratch(Struct, lines=True):
    """Addresses of the buffers in which a batch of states is expanded."""

    batch: int  # the states being expanded
    numbers: int  # the row IDs of their tree nodes
    out: int  # the words of their successors
    labels: Halves  # the labels of the transitions
    successors: int  # the SuccessorRecord structs
    parents: Longs  # by state of the batch: the end of its range of successors
    jobs: int  # the Lookup structs
    gathered: int  # copies of the leaves whose words are not contiguous
    last_batch: int  # size of the previous batch
    free_ids: Structs[IdRange]  # by tree node
    lengths: Longs = inline_array(MAX_SHARDS)  # length of the queue to each shard
    queues: Longs = inline_array(MAX_SHARDS)  # address of the queue to each shard


class Shard(Scratch, lines=True):
    """One hash partition of the visited set, with its frontier and counters."""

    states: int  # states stored
    expanded: int  # states with lower IDs have been expanded
    level_end: int  # end of the level being expanded
    begin: int  # the first state that this round expands
    stage: int  # progress in this round
    error: int  # the state whose expansion failed, or -1
    violations: Structs[Violations]  # by part
    transitions: int
    terminal: int
    quiescent: int
    roots: int  # address of the packed roots, by state ID
    buckets: int  # address of the buckets
    bucket_count: int
    slots: int  # slots per bucket
    capacity: int  # maximum number of states before the buckets must grow
    dirty_end: int  # address up to which buckets may hold stale data
    taken: Longs  # this and the next two: a count for each rule
    enabled: Longs
    fresh: Longs
    snapshot: Longs  # snapshot of the counters at the start of the level
    needs_capacity: int  # whether a dictionary must grow before the next batch
    now: Longs = inline_array(2)  # buffer for the clock: seconds and nanoseconds
    skips: int  # address of the sleep sets: for each state, a mask of the groups whose edges are skipped
    rows: int  # address of the states to send to other partitions, each with its kind
    row_count: int
    log: Words  # the outgoing transitions of its states
    log_ends: Halves  # by state: the end of its transitions in the log
    log_capacity: int  # in transitions and in states; 0 if there is no log
    logged: int  # transitions whose targets are known


class Control(Struct, lines=True):
    """The shared state of an in-memory search."""

    # The model.
    step: int  # address of the step function
    checks: Checks
    words: int  # words per state
    fanout: int  # maximum number of successors of a state
    rules: int
    kind_of: Halves  # by label: its rule and its group
    situation_of: Bytes  # by rule: the situation of a state in which only this rule is enabled
    relevant: int  # address of a mask per word: the bits that invariants depend on
    checked_words: int  # words up to the last one with such bits
    sleep_sets: Words  # by group: the groups whose edges can be skipped after one of its steps
    skip_bytes: int  # bytes per stored sleep set; 0 if all are empty
    skip_options: Word  # further bits of the ``skip`` that goes with a sleep set

    # The memory.
    tree: Tree
    shards: Structs[Shard]
    shard_count: int  # a power of two
    levels: Longs  # by level and shard: the first state
    records: Longs  # by round: where its states came from (see ``absorb_into``)
    queue: int  # approximate number of successors that a shard generates per round
    min_queue: int
    max_queue: int
    capacity: int  # states that fit in memory
    max_rounds: int  # rounds that fit in memory

    # Distributed search.
    partitions: int  # number of partitions, or 0
    partition: int  # index of this partition
    exchange_after: int  # transition count at which to return for an exchange
    max_rows: int  # outgoing rows per shard at which to return
    sent: int  # address of the cache of recently sent states, each followed by a nonzero word
    sent_capacity: int  # size of that cache, a power of two

    # Progress.
    threads: int  # number of active threads
    phase: int
    reason: int
    budget: int  # transition count at which to pause
    decided_after: int  # transition count from which the search may stop once all properties are violated
    depth: int  # the level being expanded
    rounds: int  # rounds completed
    sched_yield: int  # address of ``sched_yield``
    clock: int  # address of ``clock_gettime``
    clock_id: int
    pause_at: int  # time in nanoseconds at which to pause even mid-round, since steps may be slow; or 0
    abort: int  # if nonzero, threads at the barrier return
    arrived: int = cache_padded()  # threads that have arrived at the barrier
    generation: Word = cache_padded()  # barriers passed
    next_shard: int = cache_padded()  # the next shard for a thread to claim


class Graph(Struct):
    """A state graph under construction, in compressed sparse row form."""

    starts: Longs  # by level and shard: the first state; has one extra level
    shifts: Longs  # by level and shard: the offset from a shard's state ID to the global number
    offsets: Longs  # by state
    targets: Halves
    labels: Halves
    capacity: int  # transitions that still fit


# The role of a step beside idle messages. That of a step that receives is the index of its link.
INDEPENDENT = -1
WAITS_FOR_LINKS = -2
AT_HORIZON = -3

LENGTH_SHIFT = 56
"""The survey of a link has its length from this bit on, and below it a bit for each message that is not idle."""


class Expansion(Struct):
    """The work on the successors of one state in ``kernels_idle.py``. It lies on the stack of a step function."""

    # The arguments of that function.
    state: int
    out: int
    labels: Halves
    kinds: int

    step: int  # address of the model's step function
    words: int  # words per state
    fanout: int  # room for successors
    links: int
    surveys: Longs  # by link: address of the function that returns its survey, or 0 while it stalls
    pops: Longs  # by link: address of the function that removes its head
    roles: Longs  # by label
    is_driving: Longs  # by label: 1 if no run ends where the step is enabled
    may_stall: int

    start: int  # the state, less some idle messages
    steps: int  # the successors of ``start``
    step_labels: Halves
    lengths: Longs  # by link, from its survey
    idle: Longs  # by link: the number of idle messages at its head
    count: int  # successors so far
    goes_on: int  # whether one of their steps is driving
    awaited: int  # the link whose other messages keep time from passing


class NumberPlace(Struct):
    """Where a packed state may hold a number. It does if the bits of ``presence`` are above ``absent``."""

    word: int
    bias: Word
    shift: Word
    mask: Word
    offset: int
    presence_word: int
    presence: Word
    absent: Word
    behind: int  # the following places of the same queue


class SaturatedClass(Struct):
    first: int  # the address of a ``NumberPlace``
    end: int
    anchor: int
    highest: int  # from a higher number, a step could overflow
    bits: Words  # by word: those on which its numbers depend


class Saturation(Struct):
    """What ``kernels_gaps.py`` needs. The last three fields are the flags of ``Gaps``."""

    first: int  # the address of a ``SaturatedClass``
    end: int
    words: int
    fanout: int
    limit: int
    room: int  # the number of values of ``int``
    has_choice: Longs
    lacks_room: Longs
    has_too_many_choices: Longs
