"""Records what each engine reports about each question, and when: ``python -m benchmarks.recording``.

The engines take equal turns on one core, as workers of the default engine, until one has decided the question alone.
The explorer goes on if it expects to finish, since the default engine may wait for it.
Times are processor seconds, so the machine need not be idle. ``benchmarks.policy`` replays the file. Linux only.
"""

import gc
import json
import math
import time
from collections.abc import Iterator
from dataclasses import asdict, dataclass, field
from functools import partial
from pathlib import Path

from benchmarks.questions import QUESTIONS, arguments_of
from conclave.base.channel import Channel
from conclave.base.deadline import Deadline, GaveUp
from conclave.base.errors import ModelMistake, UsageError
from conclave.base.worker import Worker, wait_for_message
from conclave.checking.adapters.auto.worker import SerializedVerdict, start_engine
from conclave.checking.dispatch import dispatch
from conclave.checking.engine import engines
from conclave.command.main import build_parser
from conclave.language.parameter_text import instantiate, parse_parameters
from conclave.loading.find_model import find_model
from conclave.semantics.native.kernels.load_kernels import load_kernels
from conclave.semantics.requests.progress import Progress
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import EXPLORER, SIMULATE

FILE = Path(__file__).with_name("recordings.jsonl")
MAX_SECONDS = 25.0
MAX_SECONDS_WITHOUT_HOPE = 4.0
"""For random runs, and for a search that does not expect to finish in time."""
MEMORY = 8 << 30
_RESOLUTION = 0.25
_FIRST_REPORTS = 5
"""These are all kept, since the forecast changes fast at first."""


@dataclass
class Recording:
    """One engine on one question.

    estimates: pairs of a time and the expected whole time. 0 stands for a mere promise, and None for no hope.
    decided: when each property was decided, or found not to apply.
    """

    decidable: list[str]
    seconds: float = 0.0
    has_ended: bool = False
    estimates: list[tuple[float, float | None]] = field(default_factory=list)
    decided: dict[str, float] = field(default_factory=dict)
    concurrency: float = 0.0

    def estimate_at(self, seconds: float, default: float | None) -> float | None:
        return next((estimate for at, estimate in reversed(self.estimates) if at <= seconds), default)


def load() -> Iterator[tuple[str, dict[str, Recording]]]:
    for line in FILE.read_text().splitlines() if FILE.exists() else ():
        question, by_engine = json.loads(line)
        yield question, {name: Recording(**fields) for name, fields in by_engine.items()}


def request_for(question: str) -> Request:
    args = build_parser("run")[1]["run"].parse_args(arguments_of(question))
    model = find_model(args.model)
    bound = instantiate(model, parse_parameters(model, args.parameters))
    return Request(bound, args.model, args.property, MEMORY, threads=1)


def _explore(request: Request, channel: Channel) -> None:
    time.perf_counter = time.process_time  # its forecast must not count the turns of the others
    of_states = {*request.selection.names} - {prop.name for prop, _ in request.selection.temporal}

    def report(progress: Progress) -> None:
        channel.send(of_states if progress.has_all_states else progress)

    result = dispatch(request.until(Deadline(started=0.0)).with_listener(on_progress=report), EXPLORER)
    channel.send({*result.left_out, *(verdict.property for verdict in result.verdicts if verdict.is_final)})


def _note(engine: str, recording: Recording, message: SerializedVerdict | Progress | set[str]) -> None:
    names = message if isinstance(message, set) else set()
    if isinstance(message, SerializedVerdict):
        names = {message.property}
    elif isinstance(message, Progress) and engine != EXPLORER:
        names = {*message.left_out}
        promise = 0.0 if message.is_promising else None
        if promise != recording.estimate_at(math.inf, None):
            recording.estimates.append((recording.seconds, promise))
    elif isinstance(message, Progress) and message.expected_seconds:
        names = {*message.violated}
        recording.concurrency = round(message.concurrency, 2)
        if len(recording.estimates) < _FIRST_REPORTS or recording.seconds >= recording.estimates[-1][0] + _RESOLUTION:
            forecast = round(message.expected_seconds, 1) if message.will_fit else None
            recording.estimates.append((recording.seconds, forecast))

    for name in sorted(names):
        recording.decided.setdefault(name, recording.seconds)


def _take_turn(worker: Worker, recording: Recording) -> None:
    end = recording.seconds + 2 * _RESOLUTION
    worker.set_paused(False)
    try:
        while recording.seconds < end and not worker.is_finished:
            wait_for_message([worker])
            recording.seconds = worker.processor_seconds or recording.seconds
            for message in worker.messages():
                _note(worker.name, recording, message)
    except UsageError, ModelMistake, GaveUp:
        pass
    worker.set_paused(True)
    recording.has_ended = worker.is_finished


def _goes_on(engine: str, recording: Recording) -> bool:
    forecast = recording.estimate_at(math.inf, 0.0)
    is_hopeless = engine == SIMULATE or (engine == EXPLORER and (forecast is None or forecast > 2 * MAX_SECONDS))
    return not recording.has_ended and recording.seconds < (MAX_SECONDS_WITHOUT_HOPE if is_hopeless else MAX_SECONDS)


def record(request: Request) -> dict[str, Recording]:
    requested = request.selection.names
    workers = {EXPLORER: Worker(EXPLORER, partial(_explore, request), is_scheduled=True)}
    recordings = {EXPLORER: Recording(sorted(requested))}
    for name, engine in engines().items():
        if engine.role is not None and engine.decidable(request):
            workers[name] = start_engine(request, name, engine.role)
            recordings[name] = Recording(sorted(engine.decidable(request)))

    while not any(requested <= recording.decided.keys() for recording in recordings.values()):
        ready = [name for name, recording in recordings.items() if _goes_on(name, recording)]
        if not ready:
            break
        name = min(ready, key=lambda name: recordings[name].seconds)
        _take_turn(workers[name], recordings[name])
    while _goes_on(EXPLORER, recordings[EXPLORER]):
        _take_turn(workers[EXPLORER], recordings[EXPLORER])

    for worker in workers.values():
        worker.stop()
    return recordings


def main() -> None:
    """Add the questions that the file lacks. Delete a line, or the file, to record it again."""
    gc.set_threshold(2_000_000, 20, 20)  # as the command does
    load_kernels()
    for question in QUESTIONS:
        if question not in dict(load()):
            by_engine = {name: asdict(recording) for name, recording in record(request_for(question)).items()}
            with FILE.open("a") as file:
                print(json.dumps([question, by_engine]), file=file)


if __name__ == "__main__":
    main()
