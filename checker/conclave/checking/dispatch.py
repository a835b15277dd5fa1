"""Puts one question to one engine, with larger sizes after each overflow. Its answer is no final verdict.

For a model of rules whose link has no ``capacity=``, the calls go this way:

    dispatch(request, "auto")
      check_with_open_sizes                     calls the default engine, ``adapters/auto/engine.py``
        search_with_sizes(request, "explorer")  finds the capacity, by ``sizing.py``
          call_engine                           searches with one capacity, and adds a row to ``--plan``

For real code, a ``CodeChecker`` comes between the first two. It may take live runs before the search, or instead.
"""

from functools import partial

from conclave.checking.engine import call_engine, engines
from conclave.language.data.loop_sizes import loop_sizes
from conclave.language.data.sizes import open_sizes
from conclave.semantics.requests.checker import Checker, CodeChecker
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import AUTO, EXPLORER, POR
from conclave.semantics.results.verdict import Run


def dispatch(request: Request, name: str) -> Run:
    """Have an engine answer the request, through the subject if that is real code."""
    _ = request.selection  # a model that is refined brings its sizes along
    if not request.tactics.finds_sizes:
        return call_engine(request, name)
    checker = Checker.of(request.model)
    if isinstance(checker, CodeChecker):
        return checker.check(request, name, check_with_open_sizes)
    return check_with_open_sizes(request, name)


def check_with_open_sizes(request: Request, name: str) -> Run:
    """Have an engine answer about a model whose sizes may be open. This is the ``EngineCall`` that subjects get."""
    engine = engines()[name]
    if name == AUTO:  # each of its engines finds sizes for itself
        return engine.check(request)
    answer = engine.answer_by_itself(request, partial(search_with_sizes, name=name))
    return search_with_sizes(request, name) if answer is None else answer


def search_with_sizes(request: Request, name: str) -> Run:
    """Repeat an engine's ``check`` until the open sizes suffice."""
    from conclave.questions.sizes.unrolling import unsized_loops

    has_loops = loop_sizes(request.model) or (name in (EXPLORER, POR) and unsized_loops(request.model))
    if not open_sizes(request.model) and not has_loops:
        return call_engine(request, name)
    from conclave.checking.sizing import check_with_sizing

    return check_with_sizing(request, name)
