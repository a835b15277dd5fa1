"""A snapshot of an unfinished round would lack its successors in the waiting list."""

import signal

import pytest

from conclave.engines.zones.threads import RoundThreads


def test_a_round_is_finished_after_repeated_interrupts():
    answers = [0, 0, 0, 1]

    def finish():
        answer = answers.pop(0)
        signal.raise_signal(signal.SIGINT)
        return answer

    previous = signal.signal(signal.SIGINT, signal.default_int_handler)
    try:
        with pytest.raises(KeyboardInterrupt):
            RoundThreads(1).run(lambda: 0, lambda: 0, finish)
    finally:
        signal.signal(signal.SIGINT, previous)
    assert not answers
