"""Puts one question to one engine, with larger sizes after each overflow. Its answer is no final verdict."""

from conclave.checking.asking.log import call_engine
from conclave.checking.engine import engines
from conclave.language.data.sizes import open_sizes
from conclave.semantics.requests.checker import Checker
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import AUTO
from conclave.semantics.results.verdict import Run


def dispatch(request: Request, name: str) -> Run:
    """Let the subject have an engine answer the request."""
    _ = request.selection  # a model that is refined brings its sizes along
    if not request.tactics.finds_sizes:
        return call_engine(request, name)
    return Checker.of(request.model).check(request, name, check_with_open_sizes)


def check_with_open_sizes(request: Request, name: str) -> Run:
    """The ``EngineCall`` that subjects get."""
    if name == AUTO:  # each of its engines finds sizes for itself
        return engines()[name].check(request)
    return engines()[name].answer(request, lambda question: _sized_check(question, name))


def _sized_check(request: Request, name: str) -> Run:
    if not open_sizes(request.model):
        return call_engine(request, name)
    from conclave.checking.sizes.sizing import check_with_sizing

    return check_with_sizing(request, name)
