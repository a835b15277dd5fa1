"""Chooses the configurations in which two versions of a model are compared, and finds the changes that none covers.

First come those of the command line, or else of the suites of both versions, or else the defaults and the faults that
the model says it ``survives``. If code has changed (``changed_code.py``), their neighbors are searched for a new
violation (``neighbors.py``). If all is the same, further configurations follow: with those faults, with the changed
defaults that the suite overrides, and with each single fault or switch.
A changed statement that none of them runs (``coverage.py``) is unknown.
The last item is the scope, which names what a budget of work has left undecided. What the clock has ended is unknown.
"""

from collections.abc import Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, suppress
from dataclasses import dataclass, replace
from itertools import chain
from os.path import relpath
from pathlib import Path

from conclave.base import budgets
from conclave.base.commands import command_line
from conclave.base.deadline import Deadline
from conclave.base.errors import ConclaveError, UsageError
from conclave.base.work import part_of
from conclave.explaining.shrinking.simplification import simplify_traces
from conclave.hints.faults.faults import faults_of, in_units_of
from conclave.language.faults.survived import survived_faults
from conclave.language.model import Model
from conclave.language.parameter_text import parse_parameters, shown_parameters
from conclave.loading.versions.old_tree import ModelVersion
from conclave.regression.comparing.changed_code import (
    Statement,
    changed_statements,
    declarations_of,
    has_other_code,
    statements_of,
)
from conclave.regression.comparing.changed_models import NotCompared, SkipReason
from conclave.regression.comparing.coverage import Line, covered_lines
from conclave.regression.comparing.difference import BehaviorDifference, VersionChange
from conclave.regression.comparing.neighbors import (
    NeighborResult,
    NeighborSearch,
    Origin,
    Parameters,
    Side,
    WorkLimit,
    describe_searches,
    latest,
    neighbors_of,
)
from conclave.regression.comparing.suite_request import as_configured, unrestricted
from conclave.regression.comparing.versions import compare_versions
from conclave.regression.suites.missed_violations import FAILURES
from conclave.regression.suites.model_suites import smallest_first, suites_for
from conclave.regression.suites.suite import Configuration, Suite, read_suite
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.request import Request
from conclave.semantics.traces.trace_text import join_with_and

_SAME = "the same with"
_CHANGED = "changed with"
_UNDECIDED = "not decided with"
_MORE_SECONDS = "out of time; allow more with --seconds"


@dataclass(frozen=True)
class PairOptions:
    """The command line of ``conclave diff``. The settings are parameters of one version alone."""

    parameters: Sequence[str]
    old_settings: Sequence[str]
    new_settings: Sequence[str]
    visible: Sequence[str]
    with_large: bool
    seconds: float | None
    memory: int | None
    threads: int | None


@dataclass(frozen=True)
class _Case:
    """One configuration.

    earlier: its parameters in the old suite, for an old version that refuses the present ones.
    added: parameters that take precedence.
    """

    parameters: Parameters = ()
    configuration: Configuration | None = None
    earlier: Parameters | None = None
    added: Sequence[str] = ()


@dataclass(frozen=True)
class _Compared:
    case: _Case
    requests: tuple[Request, Request]
    change: VersionChange
    has_other_code: bool


class VersionPair:
    def __init__(self, old: ModelVersion, new: ModelVersion, options: PairOptions) -> None:
        self._old = old
        self._new = new
        self._options = options
        self._scopes: dict[str, dict[str, None]] = {words: {} for words in (_SAME, _CHANGED, _UNDECIDED)}
        """The parameters of the comparisons so far, by their result."""
        self._same_additions: list[str] = []
        self._undecided_additions = 0
        sides = ((old, options.old_settings), (new, options.new_settings))
        self._name = " → ".join(" ".join([version.name, *settings]) for version, settings in sides)
        for version, settings in sides:  # a mistake in these is not one of a configuration
            with version.entered():
                parse_parameters(version.model, settings)

    def compare(self, suites: Sequence[Suite]) -> Iterator[VersionChange | NotCompared]:
        """Raise ``UsageError`` if the versions have no configuration in common."""
        cases = [_Case(self._options.parameters)] if self._options.parameters else self._of_suites(suites)
        configs = [case.configuration for case in cases if case.configuration]
        large = [config for config in configs if config.large and not self._options.with_large]
        cases = [case for case in cases if case.configuration not in large] or self._without_suite()

        compared: list[_Compared] = []
        for case in cases:
            try:
                requests = self._requests(case, Deadline(self._options.seconds))
            except UsageError as mistake:
                if len(cases) == 1:
                    raise
                yield NotCompared(SkipReason.UNKNOWN, self._title(case), str(mistake).partition("\n")[0])
                continue
            compared.append(self._compare(case, requests))
            yield compared[-1].change
            if requests[0].deadline.is_interrupted:
                raise KeyboardInterrupt

        if not compared:
            names = f"{self._old.name} and {self._new.name}"
            raise UsageError(f"{names} have no configuration in common: give one, such as n=3")
        for config in large:
            title = f"{self._name}: {config.name}: it is large, and not compared without --large"
            yield NotCompared(SkipReason.LEFT_OUT, title)
        yield from self._beyond(compared)

    def _beyond(self, compared: Sequence[_Compared]) -> Iterator[VersionChange | NotCompared]:
        """Yield what further configurations show, and then the scope."""
        findings = []
        for finding in self._search_neighbors(compared):
            findings.append(finding)
            if finding.unshared:
                yield self._blamed(finding)
                break
        else:
            if all(one.change.is_none for one in compared):
                yield from chain(self._for_defaults(compared), self._for_unrun_code(compared), self._for_survives())
        if late := [str(one.neighbor) for one in findings if one.is_late and not one.is_decided and not one.unshared]:
            yield NotCompared(SkipReason.UNKNOWN, f"{self._name}: {'; '.join(late)}", _MORE_SECONDS)
        yield self._scope(findings)

    # Neighbors.

    def _search_neighbors(self, compared: Sequence[_Compared]) -> Iterator[NeighborResult]:
        """Parameters on the command line ask about one configuration, and one new violation is answer enough."""
        options = self._options
        if options.parameters or not compared[0].has_other_code or any(map(_has_new_violation, compared)):
            return iter(())
        origins = [
            Origin(one.requests[1].model, one.case.parameters, one.case.configuration, one.case.added)
            for one in compared
        ]
        fixed = {setting.partition("=")[0] for setting in (*options.old_settings, *options.new_settings)}
        is_same = all(one.change.is_none for one in compared)  # then each new fault gets a whole comparison
        with self._new.entered():
            neighbors = neighbors_of(origins, [origin.model for origin in origins], fixed, with_new_faults=not is_same)
        old = Side(self._old, options.old_settings)
        new = Side(self._new, options.new_settings)
        search = NeighborSearch(old, new, budgets.DIFF_NEIGHBORS_WORK, options.memory, options.seconds)
        return search.findings(neighbors)

    def _blamed(self, finding: NeighborResult) -> VersionChange | NotCompared:
        """A violation is a change only if the old version is known to lack it."""
        title = f"{self._name}: {finding.neighbor}"
        old = finding.old
        new = finding.new
        undecided = finding.unshared if old is None else [v.property for v in old.verdicts if not v.is_final]
        names = [name for name in finding.unshared if name not in undecided]
        if old is None or new is None or not names:
            problem = f"the new version violates {join_with_and(finding.unshared)}, and the old one is not decided"
            self._scopes[_UNDECIDED][str(finding.neighbor)] = None
            return NotCompared(SkipReason.UNKNOWN, title, f"{problem}; give these parameters to compare them")

        self._scopes[_CHANGED][str(finding.neighbor)] = None
        old, new = (replace(run, verdicts=tuple(v for v in run.verdicts if v.property in names)) for run in (old, new))
        with self._new.entered():
            new = simplify_traces(new, deadline=Deadline(self._options.seconds))
        entered = (self._old.entered, self._new.entered)
        return VersionChange(title, old, new, BehaviorDifference(), *entered, is_exhaustive=False)

    def _scope(self, findings: Sequence[NeighborResult]) -> NotCompared:
        first, *rest = (f"{words} {'; '.join(group)}" for words, group in self._scopes.items() if group)
        title = f"{self._name}: {first}; other parameters may differ"
        rest += describe_searches(findings)
        if self._same_additions:
            rest.append(f"also the same with {'; '.join(self._same_additions)}")
        searches = sum(not one.is_decided and not one.unshared and not one.is_late for one in findings)
        return NotCompared(SkipReason.SCOPE, title, "\n".join(rest), self._undecided_additions + searches)

    # The configurations that are asked for.

    def _of_suites(self, suites: Sequence[Suite]) -> list[_Case]:
        """A commit that changes the suite, too, is also compared in the configurations that it takes away."""
        present = [c.migrated(self._new.model) for c in configurations_of([self._new, self._old], suites)]
        earlier = [c.migrated(self._old.model) for c in self._earlier_configurations({c.suite for c in present})]
        by_name = {(config.suite.name, config.name): config.parameters for config in earlier}
        cases = [_Case(c.parameters, c, by_name.get((c.suite.name, c.name))) for c in present]

        names = {(config.suite.name, config.name) for config in present}
        for config in earlier:
            is_kept = any((c.parameters, c.only) == (config.parameters, config.only) for c in present)
            is_renamed = not config.parameters.keys() <= self._new.model.declared_parameters.keys()
            if not is_kept and not (is_renamed and (config.suite.name, config.name) in names):
                cases.append(_Case(config.parameters, replace(config, name=f"{config.name}, as in the old suite")))
        return cases

    def _earlier_configurations(self, files: set[Path]) -> list[Configuration]:
        tree = self._old.tree
        if tree is None:
            return []
        old_files = [path for path in map(tree.old_path, sorted(files)) if path and path.is_file()]
        with suppress(UsageError), self._old.entered():  # the commit may have mended an invalid suite
            found = suites_for(self._old.model, list(map(read_suite, old_files)))
            return smallest_first(found, with_large=True)
        return []

    def _without_suite(self) -> list[_Case]:
        return [_Case(), *(_Case(added=faults) for faults in self._survived() if faults)]

    def _survived(self) -> list[tuple[str, ...]]:
        """Return the faults that each version is meant to survive, as far as the command line leaves them open."""
        declared = [survived_faults(version.model) or {} for version in (self._new, self._old)]
        return list(dict.fromkeys(self._assignments(faults) for faults in declared))

    def _assignments(self, values: Mapping[str, str]) -> tuple[str, ...]:
        options = self._options
        given = {one.partition("=")[0] for one in (*options.parameters, *options.old_settings, *options.new_settings)}
        return tuple(f"{name}={text}" for name, text in values.items() if name not in given)

    # Further configurations.

    def _for_defaults(self, compared: Sequence[_Compared]) -> Iterator[VersionChange | NotCompared]:
        """Compare the changed defaults for which every configuration of the suite has a value of its own."""
        old, new = (version.model.declared_parameters for version in (self._old, self._new))
        names = [name for name in new if name in old and str(old[name].default) != str(new[name].default)]
        unused = [name for name in names if all(name in one.case.parameters for one in compared)]
        first = compared[0].case
        if unused and isinstance(first.parameters, Mapping):
            case = _Case({name: value for name, value in first.parameters.items() if name not in unused})
            reason = f"for the default of {', '.join(unused)}"
            try:
                with self._limit_of_needed() as deadline:
                    change = self._compare(case, self._requests(case, deadline), reason).change
                yield change
            except UsageError as mistake:
                yield NotCompared(SkipReason.UNKNOWN, f"{self._name}: {reason}", str(mistake).partition("\n")[0])

    def _for_survives(self) -> Iterator[NotCompared]:
        """Equal versions are no longer equally right if they are meant to survive other faults."""
        old, new = (survived_faults(version.model) or {} for version in (self._old, self._new))
        if old != new and not self._options.parameters:
            before, after = (" ".join(self._assignments(faults)) for faults in (old, new))
            title = f'{self._name}: survives has changed from "{before}" to "{after}"'
            remedy = f"{command_line('faults', self._new.name)} checks the new faults"
            yield NotCompared(SkipReason.UNKNOWN, title, remedy)

    def _for_unrun_code(self, compared: Sequence[_Compared]) -> Iterator[VersionChange | NotCompared]:
        changed = unrun = self._changed_statements(compared)
        old, new = (declarations_of(request.model) for request in compared[0].requests)
        if not any(changed) and old == new:
            return
        for one in compared:
            unrun = self._still_unrun(unrun, one.requests, one.change.difference.reached)
        base = max(compared, key=lambda one: one.requests[1].model.parameters.get("n", 0))
        reason = f"for the change in {_functions(unrun if any(unrun) else changed) or 'a declaration'}"
        survived = [faults for faults in self._survived() if not any(_has(one, faults) for one in compared)]

        # Each fault counts, even if the changed lines have run: it may reach other values, or other parts of them.
        additions = self._additions(base.requests[1].model) if any(unrun) or not self._options.parameters else []
        config = base.case.configuration and unrestricted(base.case.configuration)
        for added in dict.fromkeys([*survived, *additions]):
            case = replace(base.case, added=(*base.case.added, *added), configuration=config)
            is_needed = added in survived or any(unrun)
            spare = WorkLimit(self._options.seconds)
            try:
                with self._limit_of_needed() if is_needed else spare.spending(budgets.SPARE_FAULT_WORK) as deadline:
                    requests = self._requests(case, deadline)
                    change = self._compare(case, requests, reason).change
            except ConclaveError as refusal:
                if not _accepts(self._old, case) and not _accepts(self._new, case):
                    continue
                yield NotCompared(SkipReason.UNKNOWN, self._title(case), str(refusal).partition("\n")[0])
                return
            if requests[0].deadline.is_interrupted:
                raise KeyboardInterrupt
            if change.is_unknown and not is_needed and not spare.is_late:
                self._undecided_additions += 1
                continue
            if not change.is_none:
                yield change
                return
            rest = self._still_unrun(unrun, requests, change.difference.reached)
            if added in survived or rest != unrun:
                yield change
            unrun = rest

        unrun = [[statement for statement in side if not statement.may_be_dead] for side in unrun]
        if any(unrun):
            remedy = "add a configuration that does to the suite, or give its parameters"
            lines = [*self._places(unrun), remedy]
            title = f"{self._name}: no configuration runs the change in {_functions(unrun)}"
            yield NotCompared(SkipReason.UNKNOWN, title, "\n".join(lines))

    def _changed_statements(self, compared: Sequence[_Compared]) -> list[list[Statement]]:
        """Leave out the rules that the suite expects never to be enabled."""
        statements = []
        for version, request in zip((self._old, self._new), compared[0].requests, strict=True):
            with version.entered():
                statements.append(statements_of(request.model))
        never = [{*one.case.configuration.never} if one.case.configuration else set() for one in compared]
        excused = set.intersection(*never)
        changed = changed_statements(statements[0], statements[1], (self._old.model, self._new.model))
        return [[statement for statement in side if statement.function not in excused] for side in changed]

    def _still_unrun(
        self,
        unrun: Sequence[Sequence[Statement]],
        requests: Sequence[Request],
        reached: Sequence[frozenset[Line] | None] = (None, None),
    ) -> list[list[Statement]]:
        rest = []
        for version, statements, request, lines in zip((self._old, self._new), unrun, requests, reached, strict=True):
            with version.entered():
                covered = covered_lines(request, lines) if statements else None
            # If nothing tells which lines run, as in an actor before its search, any may.
            rest.append([one for one in statements if covered is not None and not one.is_among(covered)])
        return rest

    def _additions(self, model: Model) -> list[tuple[str, ...]]:
        """Return each single fault of a model, and each of its switches turned, if the old version has them, too."""
        declared = type(model).declared_parameters
        faults = [in_units_of(model, fault).values for fault in faults_of(type(model))]
        switches = [{name: not value} for name, value in model.parameters.items() if isinstance(value, bool)]
        further = ({name: declared[name].show(value) for name, value in one.items()} for one in (*faults, *switches))
        shared = (one for one in further if one.keys() <= self._old.model.declared_parameters.keys())
        return list(filter(None, map(self._assignments, shared)))

    def _places(self, unrun: Sequence[Sequence[Statement]]) -> Iterator[str]:
        """Yield the first line of each function, in the new version if that has one."""
        tree = self._old.tree
        places: dict[str, str] = {}
        for statement in (*unrun[1], *unrun[0]):
            file = Path(statement.file)
            shown = relpath(file)
            if tree is not None and file.is_relative_to(tree.folder):
                shown = f"{tree.revision}:{relpath(tree.root / file.relative_to(tree.folder))}"
            places.setdefault(statement.function, f"{shown}:{statement.lines.start} in {statement.function}")
        yield from places.values()

    def _limit_of_needed(self) -> AbstractContextManager[Deadline]:
        """Return the limit of a configuration that the user has not asked for, but that a change needs."""
        return part_of(Deadline(self._options.seconds), 1, budgets.FURTHER_CONFIGURATION_WORK)

    # One configuration.

    def _requests(self, case: _Case, deadline: Deadline) -> tuple[Request, Request]:
        """Raise ``UsageError`` if a version refuses the parameters."""
        options = self._options
        old_settings, new_settings = (
            latest([*case.added, *own]) for own in (options.old_settings, options.new_settings)
        )
        new = self._new.instantiate(case.parameters, new_settings)
        try:
            old = self._old.instantiate(case.parameters, old_settings)
        except UsageError:
            if case.earlier is None:
                raise
            old = self._old.instantiate(case.earlier, old_settings)
        return self._request(self._old, old, case, deadline), self._request(self._new, new, case, deadline)

    def _request(self, version: ModelVersion, model: Model, case: _Case, deadline: Deadline) -> Request:
        request = Request(model, version.name, (), self._options.memory, deadline, self._options.threads)
        with version.entered():
            return as_configured(request, case.configuration)

    def _compare(self, case: _Case, requests: tuple[Request, Request], reason: str = "") -> _Compared:
        title = ", ".join(filter(None, [self._title(case, requests[1].model), reason]))
        entered = (self._old.entered, self._new.entered)
        old, new = requests
        is_edited = has_other_code(old.model, new.model, *entered)
        is_compiled = Traits.of(new.model).has_compiled_steps
        is_renaming = is_compiled and not is_edited and old.model.parameters == new.model.parameters
        change = compare_versions(title, old, new, self._options.visible, *entered, case.configuration, is_renaming)
        shown = " ".join(f"{name}={text}" for name, text in shown_parameters(new.model).items()) or "its defaults"
        if not change.is_none:
            self._scopes[_UNDECIDED if change.is_unknown else _CHANGED][shown] = None
        elif reason and case.added:
            self._same_additions.append(" ".join(case.added))
        else:
            self._scopes[_SAME][shown] = None
        return _Compared(case, requests, change, is_edited)

    def _title(self, case: _Case, model: Model | None = None) -> str:
        if case.configuration is not None:
            words = [case.configuration.name, *(["with", *case.added] if case.added else ())]
        elif model is None:
            words = [*case.added] or ["its defaults"]
        else:
            own = {setting.partition("=")[0] for setting in self._options.new_settings}
            words = [f"{name}={text}" for name, text in shown_parameters(model).items() if name not in own]
        return ": ".join(filter(None, (self._name, " ".join(words))))


def configurations_of(versions: Sequence[ModelVersion], suites: Sequence[Suite]) -> list[Configuration]:
    """Return those of the suites of the first version that has any."""
    selected = (suites_for(version.model, suites) for version in versions)
    return smallest_first(next(filter(None, selected), []), with_large=True)


def _accepts(version: ModelVersion, case: _Case) -> bool:
    with suppress(ConclaveError):
        version.instantiate(case.parameters, latest(case.added))
        return True
    return False


def _has_new_violation(compared: _Compared) -> bool:
    changed = ((before, after) for _, before, after in compared.change.verdicts() if after is not None)
    return any(after.outcome in FAILURES and (before is None or before.is_proof) for before, after in changed)


def _has(compared: _Compared, assignments: Sequence[str]) -> bool:
    """Return whether a configuration has set all these parameters."""
    shown = shown_parameters(compared.requests[1].model)
    return all(assignment.partition("=")[0] in shown for assignment in assignments)


def _functions(unrun: Sequence[Sequence[Statement]]) -> str:
    return ", ".join(dict.fromkeys(statement.function for side in reversed(unrun) for statement in side))
