"""Counts the states of ``drafts/real_time.py`` in plain Python: ``python -m benchmarks.plain_search``."""

from collections.abc import Iterator

N = 4
PERIOD = 10
DELAY = 3
SLACK = 5

Rows = tuple[tuple[int, ...], ...]
State = tuple[Rows, Rows, int]
"""The nodes (leader, hops, timer), the sorted messages (sender, receiver, leader, hops, due), and the time."""

_PATIENCE = [PERIOD + SLACK + hops * DELAY for hops in range(N)]


def _announce(state: State, i: int, node: tuple[int, int, int], informant: int) -> State:
    nodes, messages, now = state
    sent = [(i, j, node[0], node[1], DELAY) for j in (i - 1, i + 1) if 0 <= j < N and j != informant]
    return (*nodes[:i], node, *nodes[i + 1 :]), tuple(sorted([*messages, *sent])), now


def _successors(state: State) -> Iterator[State]:
    nodes, messages, now = state
    for i, (leader, _, timer) in enumerate(nodes):
        assert leader == 0 or now <= _PATIENCE[i]
        if timer < 0:
            yield _announce(state, i, (i, 0, PERIOD), i)

    for k, (sender, i, leader, hops, _) in enumerate(messages):
        after = nodes, messages[:k] + messages[k + 1 :], now
        if (leader, hops) < nodes[i][:2]:
            after = _announce(after, i, (leader, hops + 1, _PATIENCE[hops + 1]), sender)
        yield after

    if all(node[-1] > -SLACK for node in nodes) and all(message[-1] > 0 for message in messages):
        yield _counted_down(nodes), _counted_down(messages), min(now, _PATIENCE[-1]) + 1


def _counted_down(rows: Rows) -> Rows:
    return tuple([(*row[:-1], row[-1] - 1) for row in rows])


def count_states() -> int:
    queue: list[State] = [(tuple((i, 0, PERIOD) for i in range(N)), (), 0)]
    seen = set(queue)
    for state in queue:  # grows during the loop
        for successor in _successors(state):
            if successor not in seen:
                seen.add(successor)
                queue.append(successor)
    return len(seen)


if __name__ == "__main__":
    print(count_states())
