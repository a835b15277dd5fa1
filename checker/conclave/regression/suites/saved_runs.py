"""The saved runs of a configuration: replays those that it lists, and chooses those that recording adds."""

import hashlib
import re

from conclave.base.errors import UsageError
from conclave.language.parameter_text import instantiate, parameters_from_table
from conclave.language.properties import NO_MODEL_ERROR
from conclave.refuting.saved.fitting import MISFIT, missing_rule
from conclave.refuting.saved.migrating import migrated
from conclave.refuting.saved.replaying import Replayed, replay_saved
from conclave.refuting.saved.saved_run import SavedRun, has_counterexample, read_saved_run, save
from conclave.regression.suites.suite import Configuration, suite_files
from conclave.semantics.interpreter.rebinder import Rebinder
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import EVERY_N, EXPLORER, REPLAY
from conclave.semantics.results.verdict import Outcome, Run, Verdict


def replay_listed(request: Request, configuration: Configuration) -> tuple[dict[str, Verdict], list[str]]:
    """Return the violations by property, and a remark on each run that does not do what the suite expects."""
    verdicts: dict[str, Verdict] = {}
    remarks: dict[str, str] = {}
    asked = request.selection.names | {*(() if request.properties else configuration.properties)}
    asked |= {NO_MODEL_ERROR.name}  # a model error counts, whatever is checked
    for file in configuration.replay:
        try:
            saved = read_saved_run(configuration.suite.parent / file)
            if saved.property not in asked:
                remarks[file] = f"{file} is not replayed, since {saved.property} is not checked"
            if saved.property not in asked or saved.property in verdicts:
                continue
            saved = migrated(request.model, saved)
            replayed = _replay(request, configuration, saved)
        except UsageError as mistake:
            raise UsageError(f"{configuration.place_of('replay')}: {mistake}") from None

        verdict = replayed.verdict
        if verdict is not None:
            verdicts[verdict.property] = verdict
            remarks.pop(verdict.property, None)
            if verdict.outcome is not configuration.expected(verdict.property):
                remarks[file] = f"the saved run {file} violates {verdict.property}"
        elif misfit := missing_rule(request.model, saved, replayed):
            remarks[file] = f"{file} {MISFIT}: {misfit}"
        elif replayed.is_unknown or configuration.expected(saved.property) in (Outcome.VIOLATED, Outcome.MODEL_ERROR):
            remarks[saved.property] = f"{file}: {replayed.reason}"
    return verdicts, list(remarks.values())


def _replay(request: Request, configuration: Configuration, saved: SavedRun) -> Replayed:
    """The parameters are those of the configuration. Only a claim about every n leaves the run its own."""
    model = Rebinder.of(request.model).fresh()
    if configuration.engine == EVERY_N and "n" in saved.parameters:
        nodes = parameters_from_table(type(model), {"n": saved.parameters["n"]})
        model = instantiate(type(model), {**model.parameters, **nodes})
    return replay_saved(model, saved, request.policy.is_bounded)


def runs_to_record(request: Request, configuration: Configuration, result: Run) -> dict[str, str]:
    """Return the text of each new counterexample that a replay confirms, by its path from the suite's folder.

    The explorer has to search for its sizes anyway, and the shipped suites test the engines as well as the models.
    """
    if configuration.engine == EXPLORER or configuration.suite.resolve() in (f.resolve() for f in suite_files()):
        return {}

    folder = configuration.suite.with_suffix(".runs")
    texts = {}
    for verdict in result.verdicts:
        if not has_counterexample(verdict) or verdict.engine == REPLAY:
            continue
        saved = save(result, verdict)
        if _replay(request, configuration, saved).verdict is not None:
            text = saved.text(folder)
            stem = re.sub(r"\W+", "-", verdict.property)
            texts[f"{folder.name}/{stem}-{hashlib.sha256(text.encode()).hexdigest()[:8]}.json"] = text
    return texts
