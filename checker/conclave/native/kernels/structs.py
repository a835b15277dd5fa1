"""What Python and the kernels of a search share: its description, with those of its shards and of its tree."""

from __future__ import annotations

from conclave.native.kernels.fields import Struct, Structs, inside, on_a_line
from conclave.native.kernels.kernel_language import Bytes, Halves, Longs, Word, Words

MOST_SHARDS = 8

# A kind: the rule above, the group in the lowest bits.
GROUP_BITS = 5
MOST_GROUPS = 1 << GROUP_BITS
KIND_BITS = 24  # of a queued successor, below the key that is put there when it is looked up
TO_CHECK = KIND_BITS - 1  # the bit that is set if what is checked in every state may be other than in the parent

EIGHT = 8  # words that are compared at a time; so many more must be readable behind a state
BATCH = 48  # states that are expanded together, at most
LOOK_UPS = 96  # their successors, about
STOCK = 64  # numbers of rows that a shard takes at a time: the shares of these rows are a line of the cache

LINE = 64  # bytes of a line of the cache, and of a bucket
MANY_SLOTS = 16  # of a bucket, if numbers of 24 bits suffice
FEW_SLOTS = 14  # with numbers of 28 bits

PER_CHECK = 62  # properties that a check answers for at a time, which are a part

# Situations in which something is asked of a state.
EVERY_STATE = 0
AT_REST = 1  # quiescent: no steps but faults
STUCK = 2  # terminal: no steps, but perhaps messages that may never come
TO_DECIDE = 3  # none: when all of these are violated, if there are any, the search may end

# Phases of a round.
EXPAND = 0
ABSORB = 1

# How far a shard is in a round.
TO_EXPAND = 0
TO_ABSORB = 1
ABSORBED = 2

# Why the kernels returned.
RUNNING = 0
PAUSED = 1
FINISHED = 2
FAILED = 3
CROWDED = 4
ALL_FOUND = 5
ABORTED = 6
TO_EXCHANGE = 7


class Questions(Struct):
    """What is asked of states."""

    check: int  # address of the check
    parts: int
    masks: Words  # by situation and part, a mask of the properties that are asked


class Violations(Struct):
    """What was violated, of a part."""

    found: Word  # a mask of the properties
    first: Longs = inside(PER_CHECK)  # the first state that violates each


class Stock(Struct):
    """Numbers that a shard may give to new rows of a node."""

    next: int
    end: int


class Node(Struct, lines=True):
    """A dictionary of rows. That of a leaf is its words, that of a pair the numbers of two rows."""

    number: int  # which node it is
    rows: int  # address of the rows
    table: int  # address of the table
    entries: int  # of the table
    limit: int  # rows that it may hold before it must grow
    width: int  # words of a leaf
    offset: int  # where the row of a leaf stands in a state, in bytes, if its words stand together there
    salt: int  # address of two random words for each word, in groups of eight: first one of each, then the other
    left: int  # in a pair: the nodes that it is made of
    right: int
    shift: Word  # where its number stands in a root
    mask: Word  # of its number there
    members: Word  # a mask of the leaves that a pair is made of
    scattered: Longs  # by word of a leaf, where it stands in a state, in bytes; 0 if they stand together
    stride: int  # bytes of a row
    reach: int  # bytes from the beginning of a row to the last word that is read of it
    shares: Bytes  # by row of a leaf, the lowest byte of its hash
    tags: int  # the mask of the tag in an entry of the table
    split: Word  # in a pair: bits of the right number, which are the lower ones of a row
    count: int = on_a_line()  # rows stored


class Tree(Struct):
    """What states are kept as."""

    leaves: int  # none if a state is a single word, which is its own root
    nodes: Structs[Node]  # the leaves, then pairs of nodes that come before them
    node_count: int
    tops: Longs  # the nodes that a root names
    top_count: int
    changes: Words  # masks of leaves, by group of eight words and mask of the words in it that change
    root_nibbles: int  # of each root that is kept: four bits each


class Move(Struct):
    """Where the number of a node stands in roots, and where it is to stand."""

    begin: Word
    mask: Word
    target: Word


class Record(Struct):
    """A successor; behind it stand the numbers of its nodes."""

    kind: int
    root: Word
    share: int  # the sum of the hashes of its words
    changed: Word  # a mask of the leaves that are not as in the parent


class Job(Struct):
    """A node of a successor that is to be looked up."""

    number: Longs  # where its number is to be written
    node: Node
    content: Word  # the address of the words of a leaf; the children of a pair
    hashed: Word
    entry: int  # address of the entry that the look-up has come to; before that, of the record of the successor


class Queued(Struct):
    """A successor in a queue to the shard that it belongs to."""

    root: Word
    kind: Word  # and above it, while it is looked up, its key; afterwards the number of the state


class Scratch(Struct, lines=True):
    """Memory to expand states in: addresses."""

    here: int  # of the states being expanded, ``BATCH`` of them
    numbers: int  # of the numbers of their nodes
    out: int  # of their successors
    labels: Halves  # of these
    successors: int  # of the records of these
    parents: Longs  # for each state of a batch, the number of successors up to its last
    jobs: int  # of the nodes that are to be looked up
    gathered: int  # of the words of leaves that do not stand together in a state
    usual: int  # states that a batch had lately
    stocks: Structs[Stock]  # by node
    lengths: Longs = inside(MOST_SHARDS)  # entries in the queue to each shard
    queues: Longs = inside(MOST_SHARDS)  # address of the queue to each shard


class Shard(Scratch, lines=True):
    """The states that a part of all hashes belongs to."""

    states: int  # states stored
    expanded: int  # states expanded: always the states before this number
    level_end: int  # the number after the last state of the level being expanded
    begin: int  # the first state that this round expands
    done: int  # how far the shard is in this round
    error: int  # the state whose expansion failed, or -1
    violations: Structs[Violations]  # in its states so far, by part
    transitions: int
    terminal: int
    quiescent: int
    roots: int  # address of the roots, by number of the state, each in the nibbles that the tree says
    buckets: int  # address of the buckets
    total: int  # number of buckets
    slots: int  # in a bucket: many, or few with larger numbers
    capacity: int  # states that the buckets may hold before they must grow
    soiled: int  # address up to which there may be something in buckets that are not filled yet
    taken: Longs  # a count for each rule
    enabled: Longs
    fresh: Longs
    mark: Longs  # a copy of the counts, made when a level begins
    is_crowded: int  # whether a dictionary has no room for the successors of the next states
    now: Longs = inside(2)  # what the clock says: seconds and nanoseconds
    skips: int  # address, by state, of a mask of the groups whose edges are not followed from there
    rows: int  # address of the states that are to be sent to other parts, each with its kind
    row_count: int
    log: Words  # the transitions out of its states
    log_ends: Halves  # by state, where these end
    log_room: int  # transitions and states that fit; 0 if there is no log
    logged: int  # transitions whose targets are known


class Control(Struct, lines=True):
    """A search."""

    # The model.
    step: int  # address of the steps
    questions: Questions
    words: int  # of a state
    fanout: int  # the most successors of a state
    rules: int
    kind_of: Halves  # the kind of each label: its rule and its group
    situation_of: Bytes  # for each rule, the situation of a state with such steps only
    relevant: int  # address of masks, by word: the bits that decide what is asked in every state
    checked_words: int  # words up to the last one that has such bits
    below: Words  # by group, a mask of the groups whose edges need not be followed after one of it
    skip_bytes: int  # of such a mask, as it is kept for a state: as many as its bits take, none if there are none

    # The memory.
    tree: Tree
    shards: Structs[Shard]
    shard_count: int  # a power of two
    levels: Longs  # by level and shard, the first state
    records: Longs  # of rounds
    queue: int  # a shard's part in a round ends with so many successors, about
    least_queue: int  # it is never less
    most_queue: int  # and never more
    room: int  # states that there is memory for
    most_rounds: int  # rounds that there is memory for

    # Where the states are divided among machines.
    parts: int  # or 0
    part: int  # which one this is
    exchange_after: int  # transitions after which to return for an exchange
    most_rows: int  # and rows of a shard
    sent: int  # address of states that were sent last, each with a word that is not 0
    most_sent: int  # how many there is room for, a power of two

    # Progress.
    threads: int  # at work
    phase: int
    reason: int
    budget: int  # transitions after which to pause
    decided_after: int  # transitions after which the search may end when all is decided
    depth: int  # the level being expanded
    rounds: int  # rounds completed
    give_way: int  # address of the function that lets other threads run
    clock: int  # address of ``clock_gettime``
    clock_id: int
    until: int  # nanoseconds of that clock at which to pause even within a round, since steps may be slow; or 0
    abort: int  # not 0: threads that wait for others are to return
    arrived: int = on_a_line()  # threads that have arrived at the barrier
    generation: Word = on_a_line()  # barriers passed
    next_shard: int = on_a_line()  # to be taken by a thread


class Graph(Struct):
    """A state graph being built."""

    starts: Longs  # by level and shard, the first state; one more level at the end
    shifts: Longs  # by level and shard, what is added to a state of the shard for its number in the graph
    offsets: Longs  # by number of the state
    targets: Halves
    labels: Halves
    room: int  # transitions that there is room for
