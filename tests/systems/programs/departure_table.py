"""Makes the table of departures in the manual. ``python -m tests.systems.programs.departure_table`` writes it there."""

import re
from pathlib import Path

from conclave.systems.programs.departures import DEPARTURES

PAGE = Path(__file__).parents[3] / "docs" / "program-reference.md"
_HEADER = "| of | treatment | departure |\n| --- | --- | --- |\n"


def page_with_table() -> str:
    rows = []
    for departure in DEPARTURES:
        text = re.sub(r"\{(place|order|exception)\}", "", departure.text)  # these only add a detail
        text = re.sub(r"\{(\w+)\}", r"*\1*", text)
        text = re.sub(r"\w+=(?=\))|__\w+__", r"`\g<0>`", text)
        rows.append(f"| {departure.original} | {departure.treatment.value} | {text} |\n")

    before, header, rest = PAGE.read_text().partition(_HEADER)
    return before + header + "".join(rows) + re.sub(r"\A(\|.*\n)*", "", rest)


if __name__ == "__main__":
    PAGE.write_text(page_with_table())
