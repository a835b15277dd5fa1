"""What the tests of a report and of its head share."""

from pathlib import Path

from conclave import Election, Var, rule, within
from tests.command.reports.browser import Browser


def opened(browser: Browser, page: str, folder: Path, fragment: str = "") -> None:
    file = folder / "report.html"
    file.write_text(page, encoding="utf-8")
    browser.open(f"{file.as_uri()}{fragment}")


class Terms(Election):
    claims = ("uniqueness", "validity")
    term = Var(int)

    @rule
    def renew(self) -> None:
        within(self.term < 2)
        self.term += 1

    def is_leader(self, i: int) -> bool:
        return i == self.term % 2
