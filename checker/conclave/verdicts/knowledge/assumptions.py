"""Names the findings in each *holds*. A shipped model says in ``__assumes__`` what those of its methods mean.

A key of ``__assumes__`` is a pair of a brief form and an explanation. In a user's model, one text may serve as both.
"""

import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager, suppress
from pathlib import Path

from conclave.base.errors import ConclaveError, Position, UsageError
from conclave.base.text import Summarized, brief_of
from conclave.language.data.lifted_bounds import is_lifted, replaces_bounds
from conclave.language.data.variant import copy_model, variant_of
from conclave.language.diagnostics.source_positions import SHIPPED_DIRS, is_conclave_file
from conclave.language.diagnostics.warnings import with_own_warnings
from conclave.language.faults.crashes import Crashes
from conclave.language.model import Model
from conclave.language.partitions import Partitions
from conclave.language.timeouts.timing import TooManyTicks
from conclave.language.timeouts.waits import without_fine_ticks
from conclave.semantics.compiler.access_log import ON_COMPILED, CompiledSteps
from conclave.semantics.results.assumptions import Assumption, AssumptionKind
from conclave.semantics.traces.trace_text import join_with_and
from conclave.verdicts.knowledge.findings import LINK_STATE, OBSERVERS, ForeignAccess, Use, findings_in

_FEW_NODES = 3
_OF_OTHERS = " of other nodes"
_PLACEHOLDER = re.compile(r"\{(\w+)\}")

_KINDS = {
    Use.READ: AssumptionKind.READS,
    Use.READ_INITIAL: AssumptionKind.READS_INITIAL_FAULTS,
    Use.WRITE: AssumptionKind.WRITES,
    Use.SEND: AssumptionKind.SENDS_FOR_OTHERS,
    Use.SUSPECT: AssumptionKind.DETECTOR,
}


@contextmanager
def watching_compiler(model: Model) -> Iterator[list[CompiledSteps]]:
    """Yield a list that holds the latest compilation of the model, whatever its sizes."""
    latest: list[CompiledSteps] = []

    def keep(compiled: CompiledSteps) -> None:
        if _has_same_steps(compiled.model, model):
            latest[:] = [compiled]

    token = ON_COMPILED.set(keep)
    try:
        yield latest
    finally:
        ON_COMPILED.reset(token)


def assumed_knowledge(model: Model, compiled: Sequence[CompiledSteps] = ()) -> list[Assumption]:
    compiled = compiled or compile_small(model)
    if not compiled:
        text = "steps read only what their node can know; that is not checked, since the model does not compile"
        return [Assumption(AssumptionKind.READS, text=text, brief="steps read only what their node knows")]

    # One line for each meaning, and else for each step.
    lines: defaultdict[tuple[str, str], list[ForeignAccess]] = defaultdict(list)
    for finding in findings_in(compiled[0]):
        meaning = _meaning(model, finding)
        lines[meaning, "" if meaning else finding.step].append(finding)

    assumptions: dict[Assumption, None] = {}
    for (meaning, _), findings in lines.items():
        text = _with_callers(meaning, findings) if meaning else _describe_step(model, findings)
        brief = brief_of(meaning or text)
        for finding in findings:
            subject = f"{finding.variable} in {finding.step}".lstrip()
            is_observer = finding.step in OBSERVERS and finding.use is not Use.READ_INITIAL
            kind = AssumptionKind.OBSERVES if is_observer else _KINDS[finding.use]
            assumptions[Assumption(kind, subject, text=str(text), brief=brief)] = None
    return list(assumptions)


def assumed_omissions(model: Model) -> list[Assumption]:
    """Return the entries of ``__assumes__`` that name no method, and so apply to every configuration."""
    return [_omission(model, text) for text, methods in _stated(model) if not methods]


def _omission(model: Model, text: str) -> Assumption:
    """Return an entry of ``__assumes__``, with a parameter and its value in place of ``{parameter}``."""
    brief = brief_of(text)
    placeholder = _PLACEHOLDER.search(text)
    if placeholder is None:
        return Assumption(AssumptionKind.NOT_MODELED, text=str(text), brief=brief)

    from conclave.language.unbounded_delay import Unset

    name = placeholder[1]
    parameter = model.declared_parameters.get(name)  # a subclass may have made it a constant
    value = getattr(model, name) if parameter is None else model.parameters[name]
    setting = f"{name}={value if parameter is None or isinstance(value, Unset) else parameter.show(value)}"
    kind = AssumptionKind.DELAY if name in getattr(model, "__unsafe_delays__", ()) else AssumptionKind.NOT_MODELED
    brief = brief.replace(placeholder[0], setting)
    return Assumption(kind, setting, text=text.replace(placeholder[0], setting), names=(name,), brief=brief)


def _stated(model: Model) -> list[tuple[str, str]]:
    entries = (entry for base in type(model).__mro__ for entry in vars(base).get("__assumes__", {}).items())
    return [(_statement(key), methods) for key, methods in entries]


def _statement(key: object) -> str:
    match key:
        case str():
            return key
        case (str(brief), str(explanation)) if brief and explanation:
            return Summarized(explanation, brief)
    raise UsageError(f"__assumes__ has the key {key!r}: write a text, or a pair of a few words and their explanation")


def compile_small(model: Model) -> list[CompiledSteps]:
    """A proof for every n needs no compiled steps, and a large instance would take long."""
    from conclave.semantics.compiler.compile import compile_model

    if isinstance(model, Crashes) and model.n > _FEW_NODES:
        with suppress(ConclaveError):  # other parameters may need this n
            model = copy_model(model, parameters={"n": _FEW_NODES})
    with watching_compiler(model) as compiled, suppress(ConclaveError, TooManyTicks):
        compile_model(without_fine_ticks(with_own_warnings(model)), [], for_search=True)
    return compiled


def _is_users(position: Position | None) -> bool:
    return position is not None and not position.file.startswith(SHIPPED_DIRS) and not is_conclave_file(position.file)


def _meaning(model: Model, finding: ForeignAccess) -> str:
    """Return the words of the innermost shipped method that has any. They never cover a line of the user's."""
    if finding.use is Use.SUSPECT:
        if model.parameters["wrong_suspicions"]:
            return Summarized("an eventually perfect failure detector", "wrong suspicions stop eventually")
        return Summarized("a perfect failure detector", "failure detection is never wrong")

    stated = _stated(model)
    for function, position in zip(reversed(finding.functions), reversed(finding.positions), strict=True):
        if _is_users(position):
            break
        for text, methods in stated:
            if getattr(function, "__name__", "") in methods.split():
                return text
    return ""


def _with_callers(meaning: str, findings: Sequence[ForeignAccess]) -> str:
    callers: dict[str, Position | None] = {}
    for finding in findings:
        for position in filter(_is_users, reversed(finding.positions)):
            callers.setdefault(finding.step, position)
    if not callers:
        return meaning

    text = f"{meaning}, in {join_with_and([f'{step} ({_line(position)})' for step, position in callers.items()])}"
    if any(finding.use is Use.SUSPECT and _is_users(finding.position) for finding in findings):
        text += (
            ". suspects needs no heartbeats: it is true also if only the way back is cut, and false for a leader that "
            "has stepped down. For missing heartbeats, write @timeout(after=...)"
        )
    return text


def _describe_step(model: Model, findings: Sequence[ForeignAccess]) -> str:
    """The findings come from the code, and so it may be that no run makes such an access."""
    places: dict[str, Position | None] = {}
    for finding in findings:
        places.setdefault(_describe(model, finding), finding.position)

    step = findings[0].step
    text = f"{step} may {join_with_and([f'{access} ({_line(position)})' for access, position in places.items()])}"
    is_plain = any(rule.name == step and rule.network is None and rule.expiry is None for rule in model.rules)
    if is_plain and any(finding.use is Use.READ and finding.variable in model.networks for finding in findings):
        text += "; if that stands for a timeout, write @timeout(after=...) in its place"
    return Summarized(text, f"{step} may {_merged(places)}")


def _merged(accesses: Iterable[str]) -> str:
    """Return text such as "read term and vote of other nodes"."""
    objects: defaultdict[tuple[str, str], list[str]] = defaultdict(list)
    for access in accesses:
        verb, _, rest = access.partition(" ")
        owner = _OF_OTHERS if rest.endswith(_OF_OTHERS) else ""
        objects[verb, owner].append(rest.removesuffix(owner))
    return join_with_and([f"{verb} {join_with_and(names)}{owner}" for (verb, owner), names in objects.items()])


def _describe(model: Model, finding: ForeignAccess) -> str:
    name = finding.variable
    is_read = finding.use in (Use.READ, Use.READ_INITIAL)
    if finding.use is Use.SEND:
        return f"send on {name} in the name of other nodes"
    if name in model.networks:
        return f"{'read' if is_read else 'drop'} the messages in transit on {name}"
    if name in LINK_STATE and isinstance(model, Partitions):
        return f"{'read' if is_read else 'change'} which links work"
    if name not in model.declared_variables:
        return f"restart the timer {name.removeprefix('_').removesuffix('_waited')}{_OF_OTHERS}"
    return f"{'read' if is_read else 'write'} {name}{_OF_OTHERS}"


def _line(position: Position | None) -> str:
    assert position is not None
    return f"{Path(position.file).name}:{position.line}"


def _has_same_steps(copy: Model, model: Model) -> bool:
    """Return whether a copy has the parameters, the rules and the declared bounds of the model."""
    if (is_lifted(copy) and not is_lifted(model)) or (replaces_bounds(copy) and not replaces_bounds(model)):
        return False
    return (
        type(copy) is type(model)
        and all(copy.parameters[name] == model.parameters[name] for name in model.declared_parameters)
        and variant_of(copy).removed_rules == variant_of(model).removed_rules
        and variant_of(copy).absolute_limit == variant_of(model).absolute_limit
    )
