"""Finding the sizes that an author has left open: search, and search again with more room after an overflow.

A search that meets no overflow has seen what every larger size would show, so its verdicts and counts are those of the
model. A search that meets one decides nothing but the violations that it has found.
"""

from __future__ import annotations

import ast
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import replace

from conclave.base.deadline import GaveUp, until
from conclave.base.errors import ModelMistake
from conclave.checking.engine import AUTO, DIAGRAMS, EXPLORER, engines
from conclave.checking.growth_words import growth_in_words
from conclave.checking.unknown_verdicts import nothing_known
from conclave.frontend.source import body_of, place_of
from conclave.language.domains import Domain, is_unbounded
from conclave.language.model import Model
from conclave.language.network import Order
from conclave.language.properties import NO_MODEL_ERROR
from conclave.language.sizes import ENDLESS, FIRST, INT, NEGATIVE, Overflow, Size, open_sizes, resized, sizes_in_words
from conclave.runs.pumping import pumped
from conclave.runs.request import Request
from conclave.runs.verdict import Outcome, Run, Verdict

MOST_ELEMENTS = 128
"""The most room that a queue, bag or link gets."""
MOST_NUMBERS = 1 << 24
"""The largest value of any other size."""

_GLANCE = 500_000
"""States that are searched for violations once it is known that there is no end to them."""
_GLANCES = 2
"""So often sizes are enlarged for that."""
_ASIDE = 3_000_000
"""States of a search whose only purpose is to find sizes."""


def with_found_sizes(request: Request, engine: str) -> Run:
    """What an engine answers about a model with open sizes, once these suffice."""
    demand_not_listed(request.model)
    chosen = request.chosen
    if engine in (EXPLORER, AUTO) or chosen.errors or not chosen.temporal or "certificate" in request.options:
        return _Sizing(request, engine).answer()
    # A solver that looks for a lasso passes over steps that fail.
    run = _Sizing(replace(request, properties=(NO_MODEL_ERROR.name, *request.properties)), engine).answer()
    asked = [one for one in run.verdicts if one.property != NO_MODEL_ERROR.name or one.outcome is Outcome.MODEL_ERROR]
    return replace(run, verdicts=tuple(asked))


def fitted(model: Model) -> Model:
    """The model with sizes that suffice, as far as a search of some seconds tells: for those who compile it."""
    return fitted_with_doubt(model)[0]


def fitted_with_doubt(model: Model) -> tuple[Model, str]:
    """The same, and why the sizes may not suffice; empty if they do."""
    if not open_sizes(model):
        return model, ""
    run = _Sizing(_aside(Request(model)), EXPLORER).answer()
    verdict = run.verdict(NO_MODEL_ERROR.name)
    return run.model, verdict.reason if verdict.outcome is Outcome.UNKNOWN else ""


def with_needed_sizes(request: Request, run: Run) -> Run:
    """The answer, in which an overflow of a size that the author has given names the size that is needed."""
    failed = next((one for one in run.verdicts if one.overflow is not None and not one.overflow.size.is_open), None)
    if failed is None or failed.overflow is None:
        return run
    sizing = _Sizing(_aside(replace(request, model=run.model)), EXPLORER, opens_given=True)
    try:
        remedy = sizing.needed(failed)
    except (GaveUp, KeyboardInterrupt):
        return run
    reason = f"{failed.overflow.problem}; {remedy}"
    return replace(run, verdicts=tuple(replace(one, reason=reason) if one is failed else one for one in run.verdicts))


def _aside(request: Request) -> Request:
    return replace(request, properties=(NO_MODEL_ERROR.name,), options={}, tell=None, most_states=_ASIDE)


class _Sizing:
    """Searches of one configuration. opens_given: whether sizes that the author has given may grow, too."""

    def __init__(self, request: Request, engine: str, opens_given: bool = False) -> None:
        self._request, self._engine, self._opens_given = request, engine, opens_given
        self._told: set[str] = set()
        self._violated: dict[str, Verdict] = {}
        self._least: dict[Size, int] = {}
        """What is known to be needed of the sizes that have overflowed."""
        self._endless = ""
        """Why no size suffices, if that is so."""

    def answer(self) -> Run:
        """The verdicts of the last search."""
        run = self._first()
        try:
            return self._after(run)
        except GaveUp as problem:
            return self._unknown(run, f"{problem}, while sizes were being found; give more with --seconds")

    def needed(self, failed: Verdict) -> str:
        """What has to be given in place of sizes that are too small, in words. failed: the first overflow."""
        run = self._after(replace(nothing_known(self._request, self._engine, ""), verdicts=(failed,)))
        given = [size for size in self._least if not size.is_open]
        if self._endless:
            return f"more room does not help, since {self._endless}"
        if not run.holds:
            words = [f"{size.name} needs at least {size.keyword}={self._least[size]}" for size in given]
        else:
            words = [f"{size.name} needs {size.keyword}={self._smallest(run.model, size)}" for size in given]
        return f"{', '.join(words)} (or leave {given[0].keyword}= out)"

    def _smallest(self, model: Model, size: Size) -> int:
        low, high = self._least[size], _values(model)[size.name]
        while low < high:
            middle = (low + high) // 2
            run = self._search(resized(model, {size.name: middle}))
            if not run.holds and self._overflowed(run) is None:
                raise GaveUp("no answer")
            low, high = (low, middle) if run.holds else (middle + 1, high)
        return high

    def _first(self) -> Run:
        model = self._request.model
        if directory := self._request.options.get("checkpoint"):
            from conclave.search.persistence import sizes_kept

            kept = {name: value for name, value in sizes_kept(directory).items() if name in _values(model)}
            model = resized(model, kept) if kept else model
        return self._search_or_even_out(model)

    def _after(self, run: Run) -> Run:
        while (failed := self._overflowed(run)) is not None and not run.interrupted:
            overflow, trace = failed.overflow, failed.trace
            assert overflow is not None and trace is not None
            if overflow.needed == ENDLESS:
                return self._glance(run, overflow.problem)
            with until(self._request.deadline):
                found = pumped(trace, overflow)
            if found.pump is not None:
                return self._glance(run, growth_in_words(found.pump, run.model))
            size = overflow.size
            known = next((one for one in self._least if one.name == size.name), size)
            needed = self._least[known] = max(overflow.needed, found.needed.get(size.name, 0))
            place = f" (line {overflow.position.line})" if overflow.position else ""
            more = f"{size.name.lstrip('-')} needs more room than Conclave can give it{place}"
            if needed > (MOST_ELEMENTS if size.keyword else MOST_NUMBERS):
                return self._glance(run, f"{more}; bound it with within(...)")
            try:
                run = self._larger(run.model, {**found.needed, size.name: needed}, size)
            except ModelMistake as mistake:
                return self._unknown(run, f"{more}: {mistake.problem}; use a Range, or bound it with within(...)")
        if failed is not None:
            return self._unknown(run, "interrupted while sizes were being found; run it again to finish")
        return self._with_violations(run)

    def _larger(self, model: Model, needed: Mapping[str, int], overflowed: Size) -> Run:
        """A search with room to spare; with just enough, if types cannot be larger."""
        now = _values(model)
        sizes = {size.name: size for size in (*open_sizes(model), overflowed)}
        least = {name: number for name, number in needed.items() if name in sizes and number > now.get(name, 0)}
        spare = {name: _with_spare(model, sizes[name], number) for name, number in least.items()}
        # If one network needs more than a single message on a link, so will most.
        spare |= {name: FIRST for name in model.networks if now.get(name, FIRST) < FIRST and name not in spare}
        with suppress(ModelMistake):
            return self._search_or_even_out(resized(model, spare))
        return self._search_or_even_out(resized(model, least))

    def _search_or_even_out(self, model: Model) -> Run:
        """A search; if the compiler refuses to copy a collection into a smaller one, all get the same room."""
        try:
            return self._search(model)
        except ModelMistake as mistake:
            sizes = {size.name: value for size, value in open_sizes(model).items() if size.keyword}
            sizes = {name: value for name, value in sizes.items() if name not in model.networks}
            for room in (max(sizes.values()), 4 * max(sizes.values())) if sizes else ():
                if set(sizes.values()) != {room}:
                    with suppress(ModelMistake):
                        return self._search(resized(model, dict.fromkeys(sizes, room)))
            raise mistake from None

    def _search(self, model: Model, engine: str = "", **changes: object) -> Run:
        tell = None if self._request.tell is None else self._tell
        request = replace(self._request, model=model, tell=tell, finds_sizes=False, **changes)  # type: ignore[arg-type]
        run = engines()[engine or self._engine].answer(request)
        self._violated |= run.violated | {one.property: one for one in run.verdicts if one.has_witness}
        return run

    def _tell(self, verdict: Verdict) -> None:
        assert self._request.tell is not None
        if verdict.property not in self._told and not self._may_grow(verdict.overflow):
            self._told.add(verdict.property)
            self._request.tell(verdict)

    def _may_grow(self, overflow: Overflow | None) -> bool:
        return overflow is not None and (overflow.size.is_open or self._opens_given)

    def _overflowed(self, run: Run) -> Verdict | None:
        return next((one for one in run.verdicts if self._may_grow(one.overflow)), None)

    def _glance(self, run: Run, why: str) -> Run:
        """The answer about a model without an end: the violations that are near, and unknown for the rest."""
        self._endless = why
        asked = {one.name for one in self._request.chosen.states}
        explores = self._engine in (AUTO, EXPLORER)
        options = {} if explores else self._request.options
        for _ in range(_GLANCES):
            if self._opens_given or asked <= self._violated.keys() or self._overflowed(run) is None:
                break
            growing = {size: now for size, now in open_sizes(run.model).items() if size.is_in_state and now}
            sizes = {size.name: _with_spare(run.model, size, max(now, 7) + 1) for size, now in growing.items()}
            try:
                larger = resized(run.model, sizes)
                run = self._search(larger, EXPLORER if explores else "", options=options, most_states=_GLANCE)
            except (ModelMistake, GaveUp):
                break
        return self._unknown(run, why)

    def _unknown(self, run: Run, why: str) -> Run:
        """The run without what depends on sizes."""
        verdicts = (
            replace(one, outcome=Outcome.UNKNOWN, reason=why, trace=None, position=None, overflow=None)
            if one.outcome is Outcome.UNKNOWN or self._may_grow(one.overflow)
            else one
            for one in run.verdicts
        )
        return self._with_violations(replace(run, verdicts=tuple(verdicts)))

    def _with_violations(self, run: Run) -> Run:
        """The run with the violations that earlier searches have found, and with its sizes if they sufficed."""
        from conclave.runs.replay import replay_in

        def known(one: Verdict) -> Verdict:
            earlier = self._violated.get(one.property)
            if one.outcome is not Outcome.UNKNOWN or earlier is None or earlier.trace is None:
                return one
            return replace(earlier, trace=replay_in(run.model, earlier.trace))

        if run.figures is not None:
            is_enough = run.figures.complete
        else:
            errors = (one.outcome for one in run.verdicts if one.property == NO_MODEL_ERROR.name)
            is_enough = Outcome.HOLDS in errors and self._engine != DIAGRAMS  # whose links may have no capacity
        sizes = tuple(sizes_in_words(run.model)) if is_enough and not self._endless else ()
        return replace(run, verdicts=tuple(map(known, run.verdicts)), sizes=sizes)


def _values(model: Model) -> dict[str, int]:
    return {size.name: value for size, value in open_sizes(model).items()}


def _with_spare(model: Model, size: Size, needed: int) -> int:
    """The next value of a size. Each slot of a bag is code of its own, so that bags grow by less."""
    is_bag = size.keyword == "most" or (size.name in model.networks and model.networks[size.name].order is Order.ANY)
    factor = 4 if size.name in (INT, NEGATIVE) or (size.keyword and not is_bag) else 2
    value = FIRST
    while value < needed:
        value *= factor if value < 16 or not size.keyword else 2
    return value


# A model must not loop over a type of an open size: the result would depend on the size that was found.


def demand_not_listed(model: Model) -> None:
    """Raise ``ModelMistake`` where a method does more with such a type than to make a value of it."""
    classes = [cls for cls in type(model).__mro__ if cls not in Model.__mro__]
    names = {
        name
        for cls in classes
        for name, value in vars(cls).items()
        if isinstance(value, Domain) and name not in model.variables and is_unbounded(value)
    }
    for cls in classes if names else ():
        body, file = body_of(cls)
        for node in (node for method in body if isinstance(method, ast.FunctionDef) for node in ast.walk(method)):
            for used in _iterated(node):
                if isinstance(used, ast.Attribute) and used.attr in names:
                    problem = f"{ast.unparse(used)} has no end of values, so that they cannot be listed or counted"
                    remedy = "use a Range in place of int, and give each collection its capacity= or most="
                    raise ModelMistake(problem, remedy, place_of(used, file))


def _iterated(node: ast.AST) -> list[ast.expr]:
    """The operands of a node that stand for all their elements."""
    match node:
        case ast.For(iter=over) | ast.comprehension(iter=over) | ast.Starred(value=over) | ast.Assign(value=over):
            return [over]
        case ast.Compare(comparators=others):
            return others
        case ast.Call(func=function, args=arguments) if ast.unparse(function) != "isinstance":
            return arguments
    return []
