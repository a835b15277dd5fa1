"""No text gives a vacuous property a ✓, or counts it among those that hold."""

import re
from dataclasses import replace
from random import Random

from conclave import check
from conclave.command.main import main
from conclave.command.reports.evidence import outcome_badge, property_chip
from conclave.command.show_verdicts import summary_line, verdicts_text
from conclave.workers.log import _summary


def ticks_in(text: str) -> int:
    return sum(int(before or after or 1) for before, after in re.findall(r"(?:(\d+) )?✓(?: (\d+))?", text))


def test_ticks_add_up_to_the_properties_that_were_put_to_the_test():
    plain = check("chang-roberts", n=2)
    names = [verdict.property for verdict in plain.verdicts]
    random = Random(0)
    for _ in range(100):
        tested = random.sample(names, random.randint(0, len(names)))
        verdicts = tuple(replace(v, vacuous=None if v.property in tested else "no occasion") for v in plain.verdicts)
        result = replace(plain, verdicts=verdicts)
        texts = [verdicts_text(result, verbose=True), summary_line(result, verdicts), _summary(result)]
        texts.append("".join(str(outcome_badge(verdict)) for verdict in verdicts))
        texts.append("".join(str(property_chip(verdict, "")) for verdict in verdicts))
        assert {*map(ticks_in, texts)} == {len(tested)}
        assert all(name in texts[0] for name in names if name not in tested)


def test_a_suite_and_a_grid_set_vacuous_properties_apart(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    main(["new", "team"])
    suite = 'model = "./team.py"\nvacuous = ["agreement", "no stuck state"]\n'
    (tmp_path / "team.toml").write_text(suite + "[[configuration]]\nparameters = { n = 3 }\n")
    main(["check", "team.toml"])
    assert "✓ 5 hold  ○ 2 vacuous" in capsys.readouterr().out

    main(["run", "team.py", "latency=50..100:50", "--threads", "1"])
    out = capsys.readouterr().out
    assert "\n○ vacuous: agreement, no stuck state" in out
    assert out.count("assumed: messages take at most") == 1
