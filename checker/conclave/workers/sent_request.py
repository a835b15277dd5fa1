"""A request in a form that can be pickled, for a machine that has the files of its model (``base/sent_files.py``)."""

import sys
from dataclasses import replace
from enum import Enum
from pathlib import Path

from conclave.base.deadline import Deadline
from conclave.base.errors import UsageError
from conclave.language.data.sizes import size_overrides
from conclave.language.data.variant import SIZES, VARIANT, variant_of
from conclave.language.model import Model
from conclave.loading.find_model import files_read, find_model, models_in_file
from conclave.semantics.requests.forecast import SearchHistory
from conclave.semantics.requests.parts import CheckQuestion
from conclave.semantics.requests.request import Request


class SentRequest:
    """Raises ``UsageError`` if another machine could not load the same model."""

    def __init__(self, request: Request) -> None:
        model = request.model
        self._source = _source_of(type(model))
        given = {name: model.parameters[name] for name in model.__given__}
        # The module of a user's enumeration has another name there.
        members = {name: value for name, value in given.items() if isinstance(value, Enum)}
        self._texts = {name: model.declared_parameters[name].show(value) for name, value in members.items()}
        self._arguments = {**given, **self._texts, SIZES: dict(size_overrides(model)), VARIANT: variant_of(model)}

        self._question = {name: value for name, value in vars(request.question).items() if value is not model}
        self._policy = request.policy
        self._tactics = replace(request.tactics, history=SearchHistory())
        self._seconds = request.deadline.remaining

    def load(self, memory: int) -> Request:
        cls = find_model(self._source) if isinstance(self._source, str) else self._source
        members = {name: cls.declared_parameters[name].parse(text) for name, text in self._texts.items()}
        model = cls(**(self._arguments | members))
        question = CheckQuestion(model, **self._question)
        request = Request(model, memory=memory, deadline=Deadline(self._seconds))
        return request.with_parts(question=question, policy=self._policy, tactics=self._tactics)


def _source_of(cls: type[Model]) -> type[Model] | str:
    """Return a shipped class itself, and else its path. An import there might find another version of a user's."""
    if cls.__module__.startswith("conclave.models."):
        return cls
    file = Path(getattr(sys.modules.get(cls.__module__), "__file__", None) or "")
    if file not in files_read() or cls not in models_in_file(file):
        raise UsageError(f"{cls.__name__} cannot be sent to other machines: give the model by the path of its file")
    return f"{file}:{cls.__name__}"
