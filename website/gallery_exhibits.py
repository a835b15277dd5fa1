"""Checks the gallery's configurations, draws their runs, and writes their pages to play with.

Each check is the explorer's, as in a suite: its work is fixed, and its verdicts have their first limits. The results
are cached under a digest of all that they depend on.
"""

import hashlib
import json
import re
import sys
from collections.abc import Iterable
from dataclasses import asdict, dataclass, field, replace
from functools import cache, partial
from pathlib import Path

import conclave
from conclave.base.cache import cache_directory, evict, read_cached, write_cached
from conclave.base.cores import usable_cores
from conclave.base.errors import ConclaveError, UsageError
from conclave.base.worker_pool import WorkerPool
from conclave.checking.dispatch import dispatch
from conclave.checking.run_engine import run_engine
from conclave.command.manual.gallery_suites import RunArguments
from conclave.command.reports.run_picture import result_picture
from conclave.command.reports.sequence.layout import PHONE_WIDTH
from conclave.command.reports.standalone.standalone_page import standalone_page
from conclave.command.show_verdicts import shown_verdicts
from conclave.explaining.example_runs import find_example
from conclave.explaining.shrinking.simplification import simplify_traces
from conclave.language.parameter_text import instantiate, parse_parameters
from conclave.language.timeouts.timing import TooManyTicks
from conclave.language.timers import has_instants
from conclave.loading.find_model import find_model, violated_by_mistake
from conclave.semantics.compiler.reuse import reusing_systems
from conclave.semantics.native.kernels.load_kernels import load_kernels
from conclave.semantics.requests.memory_limit import default_memory
from conclave.semantics.requests.questions import first_question
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import EXPLORER
from conclave.semantics.results.verdict import Outcome, Run

MAX_PAGE_BYTES = 2_000_000
_CACHE_BYTES = 100_000_000


class GalleryError(Exception):
    """A model has no exhibit. The message names it."""


@dataclass(frozen=True)
class Exhibit:
    """What the gallery shows of one check.

    verdicts: the mark of each property, with its name and limits, as in "◐ uniqueness", "holds up to term 3".
    assumptions: those of the proofs.
    picture, narrow_picture: the SVG of a run, for a desktop and for a phone.
    page: the HTML to play with, or "" and a sentence in ``why_no_page``.
    """

    verdicts: dict[str, str] = field(default_factory=dict)
    assumptions: list[str] = field(default_factory=list)
    picture: str = ""
    narrow_picture: str = ""
    page: str = ""
    why_no_page: str = ""


def exhibits_of(questions: Iterable[RunArguments]) -> dict[RunArguments, Exhibit]:
    """Return the exhibits from the cache, and make the others on all cores. Raise ``GalleryError`` if one fails."""
    stored = {question: read_cached(_cache_file(question)) for question in questions}
    exhibits = {question: Exhibit(**json.loads(text)) for question, text in stored.items() if text is not None}
    missing = [question for question in stored if question not in exhibits]
    if not missing:
        return exhibits

    print(f"The gallery checks {len(missing)} configurations.", file=sys.stderr)
    load_kernels()
    memory = default_memory() // usable_cores()
    with WorkerPool("the gallery", [partial(_exhibit, one, memory) for one in missing], usable_cores()) as pool:
        for index, question in enumerate(missing):
            try:
                exhibits[question] = pool.result(index)
            except Exception as problem:  # even a bug, whose traceback does not name the model
                raise GalleryError(f"the gallery has no picture of {question.configuration}: {problem}") from None
            write_cached(_cache_file(question), json.dumps(asdict(exhibits[question])).encode())
    evict(cache_directory() / "gallery", re.compile("[0-9a-f]{64}"), _CACHE_BYTES)
    return exhibits


def _cache_file(question: RunArguments) -> Path:
    key = f"{sys.version} {_digest_of_sources()} {question.command}"
    return cache_directory() / "gallery" / hashlib.sha256(key.encode()).hexdigest()


@cache
def _digest_of_sources() -> str:
    """Return a digest of this file, the checker and the models, wherever the checkout is."""
    package = Path(conclave.__file__).parent
    folders = (package, package / "models", package / "specs")  # a checkout has links to the last two
    files = {file for folder in folders for suffix in ("py", "js", "css") for file in folder.rglob(f"*.{suffix}")}
    digest = hashlib.sha256(Path(__file__).read_bytes())
    for file in sorted(files):
        digest.update(f"{file.relative_to(package)}\n".encode() + hashlib.sha256(file.read_bytes()).digest())
    return digest.hexdigest()


def _exhibit(question: RunArguments, memory: int) -> Exhibit:
    with reusing_systems():
        result = _check(question, memory)
        page, why_no_page = _page(result)
    shown = shown_verdicts(result, question.properties)
    assumed = (one.phrase for verdict in shown for one in verdict.assumptions if one.phrase)
    if not result.with_traces:
        result = replace(result, example=find_example(result.model, result))

    picture = result_picture(result)
    narrow_picture = result_picture(result, PHONE_WIDTH)
    if picture is None or narrow_picture is None:
        raise UsageError("it has no run")
    return Exhibit(
        verdicts={f"{one.sign} {one.property}": one.outcome.value + one.qualifier for one in shown},
        assumptions=list(dict.fromkeys(assumed)),
        picture=picture,
        narrow_picture=narrow_picture,
        page=page,
        why_no_page=why_no_page,
    )


def _check(question: RunArguments, memory: int) -> Run:
    model = find_model(question.name)
    bound = instantiate(model, parse_parameters(model, question.parameters))
    if shows := violated_by_mistake(model):
        return _counterexample(Request(first_question(bound), question.name, shows, memory, threads=1))

    request = Request(bound, question.name, question.properties, memory, threads=1, widening_seconds=0)
    result = run_engine(request, EXPLORER).within_first_limits()
    for verdict in result.verdicts:
        if verdict.lacked_resources or verdict.outcome is Outcome.MODEL_ERROR:
            raise UsageError(f"{verdict.property}: {verdict.outcome.value}: {verdict.reason}")
    return simplify_traces(result)


def _counterexample(request: Request) -> Run:
    """Return the violation of a mistake alone. The further questions of a check are about proofs, and take longer."""
    result = dispatch(request, EXPLORER)
    violations = tuple(verdict for verdict in result.with_traces if verdict.outcome is Outcome.VIOLATED)
    if not violations:
        raise UsageError(f"no run violates {request.properties[0]}")
    return simplify_traces(replace(result, verdicts=violations), explain=(), may_search=False)


def _page(result: Run) -> tuple[str, str]:
    """Return the page to play with, or else why there is none."""
    if has_instants(result.model):
        return "", "A page cannot take the steps of a model that reads a clock."
    try:
        html = standalone_page(result.name, result.model, lambda: result).html
    except (ConclaveError, TooManyTicks) as refusal:
        return "", f"A page cannot hold this configuration: {refusal}."

    size = len(html.encode())
    if size > MAX_PAGE_BYTES:
        return "", f"Its page would have {size / 1e6:.1f} MB, which is too large for this site."
    return html, ""
