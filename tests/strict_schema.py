"""Holds what ``--json`` prints against the schema, in a form that allows no other keys and values than it names."""

import argparse
import json
import sys
from collections.abc import Callable, Sequence
from contextlib import redirect_stdout
from functools import cache
from typing import Any, TextIO

import pytest

Dispatch = Callable[[argparse.Namespace, Sequence[str]], int]


def published() -> dict[str, Any]:
    from conclave.command.manual.json_keys import schema_text

    return json.loads(schema_text())


def schema_for(command: str, schema: dict[str, Any]) -> dict[str, Any]:
    return schema | {"anyOf": [one for one in schema["anyOf"] if f"`conclave {command}`" in one["title"]]}


def strict() -> dict[str, Any]:
    """Close each object. One that extends another gets a copy of its keys, since the closed base would refuse more."""
    schema = published()
    objects = schema["$defs"]
    for one in objects.values():
        for reference, place in [*((base, one) for base in one.pop("allOf", ())), (one.get("then"), one.get("then"))]:
            if reference:
                base = objects[reference.pop("$ref").removeprefix("#/$defs/")]
                one["properties"] |= base["properties"]
                place["required"] = [*place.get("required", ()), *base["required"]]
        for value in one["properties"].values():
            if "examples" in value:
                value["enum"] = [*value["examples"], None]
        one["additionalProperties"] = False
    return schema


@cache
def _validator(command: str) -> Any:
    from jsonschema import Draft202012Validator

    return Draft202012Validator(schema_for(command, strict()))


def problems(command: str, output: Any) -> list[str]:
    """Return the innermost errors, of all alternatives."""
    errors = list(_validator(command).iter_errors(output))
    for error in errors:  # the list grows during the loop
        errors += error.context
    return [f"{error.json_path}: {error.message[-200:]}" for error in errors if not error.context]


def validate_property(data: dict[str, Any]) -> None:
    """For the keys that no quick command writes."""
    from jsonschema import Draft202012Validator

    schema = {"$defs": strict()["$defs"], "$ref": "#/$defs/property"}
    Draft202012Validator(schema).validate(json.loads(json.dumps(data)))


class _Copying:
    """A stream that remembers what is written to it."""

    def __init__(self, stream: TextIO) -> None:
        self._stream = stream
        self.parts: list[str] = []

    def write(self, text: str) -> int:
        self.parts.append(text)
        return self._stream.write(text)

    def __getattr__(self, name: str) -> Any:
        return getattr(self._stream, name)


def validating(dispatch: Dispatch) -> Dispatch:
    """Wrap the function that runs a command."""

    def run(args: argparse.Namespace, arguments: Sequence[str]) -> int:
        if not getattr(args, "json", False):
            return dispatch(args, arguments)
        with redirect_stdout(_Copying(sys.stdout)) as output:
            status = dispatch(args, arguments)
        text = "".join(output.parts)
        if text and (found := problems(arguments[0], json.loads(text))):
            pytest.fail("\n".join([f"conclave {' '.join(arguments)} does not fit output.schema.json:", *found]))
        return status

    return run
