"""Each shipped model has a stored run and a stored suite, so that no change to it alters their meaning unseen.

If one of these fails after a correction, declare its migration in ``loading/corrections.py``.
"""

import shutil
from pathlib import Path

import pytest

from conclave.base.version import version_key
from conclave.loading.corrections import corrections_of
from conclave.loading.find_model import find_model, shipped_models
from conclave.language.parameter_text import instantiate, parameters_from_table
from conclave.refuting.saved.migrating import migrated
from conclave.refuting.saved.replaying import replay_saved
from conclave.refuting.saved.saved_run import read_saved_run
from conclave.regression.suites.check_suites import SuiteOptions, check_one
from conclave.regression.suites.suite import read_suite
from conclave.semantics.results.verdict import Outcome

FOLDER = Path(__file__).parent / "every-model"
MODELS = shipped_models()


def test_every_shipped_model_has_its_files() -> None:
    for ending in ("json", "toml"):
        stored = {file.stem for file in FOLDER.glob(f"*.{ending}")}
        assert stored == MODELS.keys(), f"add a line to {FOLDER / 'make.sh'}, and run it there"
    for name, model in MODELS.items():
        suite = read_suite(FOLDER / f"{name}.toml")
        assert suite.model == name and all(one.is_recorded for one in suite.configurations)
        assert issubclass(find_model(read_saved_run(FOLDER / f"{name}.json").model), model)


def test_every_run_is_still_violated() -> None:
    """The command would also explain each run, which takes longer than the replay."""
    lost = {}
    for name in MODELS:
        saved = read_saved_run(FOLDER / f"{name}.json")
        cls = find_model(saved.model)
        model = instantiate(cls, parameters_from_table(cls, saved.parameters_for(cls)))
        replayed = replay_saved(model, migrated(model, saved))
        if replayed.verdict is None or replayed.verdict.outcome is not Outcome.VIOLATED:
            lost[name] = replayed.reason
    assert not lost


@pytest.mark.middle
@pytest.mark.parametrize("name", MODELS)
def test_a_suite_is_checked_whole(name: str, tmp_path: Path) -> None:
    """Only a correction that is newer than the file may change a result, and then the check names it."""
    for configuration in read_suite(Path(shutil.copy(FOLDER / f"{name}.toml", tmp_path))).configurations:
        checked = check_one(configuration, SuiteOptions(1 << 30))
        assert not checked.mistake
        assert not [str(entry) for entry in checked.differences if entry.is_permanent]
        # Version 0.15.0 wrote 0.14.0 into these files.
        newer = corrections_of(MODELS[name], max(configuration.recorded_with, "0.15.0", key=version_key))
        assert checked.as_expected or newer, [*map(str, checked.differences)]
