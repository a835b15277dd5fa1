"""The README's table of the classic algorithms, written from real checks.

``python -m tests.test_readme_table`` writes it anew. The suites cannot supply it, since they do not record every
assumption and bound. Only the proofs for every n come from them. A ◐ has its first limits, which
do not depend on the machine.
"""

import pytest

from conclave import check
from conclave.semantics.results.assumptions import Assumption, AssumptionKind
from conclave.semantics.results.cutoffs import describe_cutoffs
from conclave.semantics.results.verdict import Outcome, Verdict
from tests.regression.suites.test_shipped_claims import CLASSICS, README, recorded_nodes

BEGIN = "<!-- tests/test_readme_table.py writes this part -->\n"
END = "<!-- end of that part -->\n"

PROPERTIES = ("uniqueness", "termination", "recovery")
TITLES = {
    "bully": "Bully",
    "bully-timed": "Bully with heartbeats",
    "lamport": "Lamport's",
    "lamport-timed": "Lamport's with heartbeats",
    "ring": "Ring",
    "ring-tolerant": "Ring with retries",
    "chang-roberts": "Chang and Roberts",
    "chang-roberts-tolerant": "Chang and Roberts with retries",
    "randomized": "Randomized",
    "randomized-tolerant": "Randomized with retries",
    "raft-timed": "Raft with heartbeats",
}
TESTED_BY_DEFAULT = ("bully", "bully-timed", "chang-roberts", "raft-timed")


def phrase(assumption: Assumption) -> str:
    """Shorten the texts that name rules or give advice. Any other text is quoted, so no assumption is dropped."""
    match assumption.kind:
        case AssumptionKind.WAITS:
            return "timeouts that are not early wait for the messages in transit"
        case AssumptionKind.EXPIRES:
            return "every timeout expires eventually"
        case AssumptionKind.TIES_STOP:
            return "timeouts do not tie forever"
        case AssumptionKind.EARLY_TIMEOUTS if assumption.covered:
            return ""  # the cell has their number
    text = assumption.phrase or str(assumption)
    return text.replace(" (see longest_stall=)", "").partition("; the resolution")[0]


def cell(model: str, verdict: Verdict) -> str:
    if verdict.outcome is Outcome.VIOLATED:
        return "✗"
    assert verdict.outcome is Outcome.HOLDS and not verdict.vacuous, (model, verdict.property)
    is_proved = recorded_nodes(model, 1, verdict.property, Outcome.HOLDS, "every-n")
    words = ["with probability 1"] * verdict.is_almost_sure
    if verdict.bounded_by:
        words.append(describe_cutoffs(verdict.bounded_by) + ("; `every-n` proves it" if is_proved else ""))
    elif is_proved:
        words.append("for every n")
    return f"{verdict.sign} {', '.join(words)}".rstrip()


def title(model: str) -> str:
    folder = "models/plain" if model in CLASSICS else "models"
    return f"[{TITLES[model]}]({folder}/{model.replace('-', '_')}.py): `{model}`"


def line(*cells: str) -> str:
    return f"| {' | '.join(cells)} |\n"


def row(model: str) -> str:
    run = check(model, n=3, crashes=1, properties=PROPERTIES).within_first_limits()
    verdicts = [run.verdict(name) for name in PROPERTIES]
    proved = [verdict for verdict in verdicts if verdict.outcome is Outcome.HOLDS]
    assumed = dict.fromkeys(filter(None, (phrase(one) for verdict in proved for one in verdict.assumptions)))
    return line(title(model), *(cell(model, verdict) for verdict in verdicts), "; ".join(assumed) or "none")


def table() -> str:
    head = ("algorithm", *PROPERTIES, "assumptions")
    return line(*head) + line(*["---"] * len(head)) + "".join(map(row, TITLES)) + "\n"


@pytest.mark.parametrize(
    "model", [model if model in TESTED_BY_DEFAULT else pytest.param(model, marks=pytest.mark.full) for model in TITLES]
)
def test_a_row_is_what_a_check_finds(model: str) -> None:
    written = README.read_text().partition(BEGIN)[2].partition(END)[0]
    assert row(model) in written, "write it anew: python -m tests.test_readme_table"


if __name__ == "__main__":
    new_table = table()
    before, _, rest = README.read_text().partition(BEGIN)
    README.write_text(f"{before}{BEGIN}{new_table}{END}{rest.partition(END)[2]}")
