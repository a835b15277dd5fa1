"""``conclave run`` suggests ``--engine every-n`` only for a model that this engine takes."""

import pytest

from conclave.checking.adapters.every_n.proving import translation_error
from conclave.command.main import main
from conclave.language.classes.marks import LEMMA, MEASURE, marked_names
from conclave.loading.find_model import shipped_models

WITH_LEMMAS = [name for name, cls in shipped_models().items() if marked_names(cls, LEMMA) or marked_names(cls, MEASURE)]

SOURCE = """
from conclave import Election, Map, lemma, rule, when

class Mine(Election):
    leads = Map(Election.Node, bool)

    @rule(i=Election.Node)
    def claim(self, i):
        when({guard})
        self.leads[i] = True

    def is_leader(self, i):
        return self.leads[i]

    @lemma
    def only_zero(self, i: int):
        return i == 0 or not self.leads[i]
"""


@pytest.mark.full
@pytest.mark.parametrize("name", WITH_LEMMAS)
def test_shipped_models_need_no_trial_translation(name):
    assert translation_error(shipped_models()[name]()) is None


@pytest.mark.parametrize(("guard", "is_suggested"), [("i == 0", True), ("bin(i) == bin(0)", False)])
def test_a_model_that_cannot_be_translated_gets_no_suggestion(guard, is_suggested, tmp_path, capsys):
    (tmp_path / "mine.py").write_text(SOURCE.format(guard=guard))
    assert main(["run", str(tmp_path / "mine.py"), "n=2", "--property", "uniqueness", "--verbose"]) == 0
    assert ("--engine every-n" in " ".join(capsys.readouterr().out.split())) == is_suggested
