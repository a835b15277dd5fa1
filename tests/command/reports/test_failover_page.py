"""The page of ``conclave failover`` in a browser."""

from pathlib import Path

from conclave.command.main import main
from tests.command.reports.browser import Browser

_LINES_OF_LABELS = """
return [...document.querySelectorAll('.figures th[scope="row"]')].map(label => {
  const range = document.createRange();
  range.selectNodeContents(label);
  return range.getClientRects().length;
});
"""


def test_no_label_breaks_on_a_phone(chromium: Browser, tmp_path: Path) -> None:
    page = tmp_path / "failover.html"
    line = f"failover etcd n=3 election_timeout=1000..5000:4000 --runs 1000 --report {page}"
    assert main(line.split()) == 0
    chromium.size(390, 800)
    chromium.driver.get(page.as_uri())  # it has no script to wait for
    assert set(chromium.js(_LINES_OF_LABELS)) == {1}
    assert chromium.js("return document.documentElement.scrollWidth") <= 390
