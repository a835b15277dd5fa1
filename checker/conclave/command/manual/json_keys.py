"""The keys of ``--json``, as ``output.schema.json`` describes them: one key for ``conclave help``, or a page of all."""

import json
import re
from collections.abc import Iterator
from functools import cache
from pathlib import Path
from typing import Any

from conclave.command.manual.pages import anchor

SCHEMA_FILE = "output.schema.json"

Schema = dict[str, Any]


def schema_text() -> str:
    return Path(__file__).with_name(SCHEMA_FILE).read_text("utf-8")


@cache
def _schema() -> Schema:
    schema: Schema = json.loads(schema_text())
    return schema


def key_text(key: str) -> str | None:
    """Return what a key means in each object that has it, or None if none does."""
    lines = []
    for owner in _schema()["$defs"].values():
        if value := owner["properties"].get(key):
            inner = [f"`{'`, `'.join(part['properties'])}`" for part in _objects_in(value)]
            keys = f" Its keys: {'; or '.join(inner)}." if inner else ""
            lines.append(f"- of {_noun(owner)}: {_meaning(value)}{keys}")
    return "\n".join([f"In `--json`, `{key}` is a key", "", *lines]) if lines else None


def keys_text() -> str:
    """Return a page with a table for each object."""
    schema = _schema()
    outputs = [f"| {output['title']} | {_type_text(output)} |" for output in schema["anyOf"]]
    paragraphs = [
        f"# {schema['title']}",
        f"This page is made from the [JSON Schema]({SCHEMA_FILE}), which `conclave help schema` prints.\n"
        'A later version may add keys, and values to those after "Such as".',
        "\n".join(["| command | prints |", "| --- | --- |", *outputs]),
    ]
    for owner in schema["$defs"].values():
        paragraphs += [f"## {owner['title']}", owner["description"] + _inherited(owner)]
        paragraphs.append("\n".join(_item(owner, key) for key in owner["properties"]))
    return "\n\n".join(paragraphs) + "\n"


def _item(owner: Schema, key: str) -> str:
    value = owner["properties"][key]
    optional = "" if key in owner["required"] else "; optional"
    return f"- `{key}` ({_type_text(value)}{optional}): {_meaning(value)}"


def _inherited(owner: Schema) -> str:
    if "then" in owner:
        return f"\nIf its model was checked, it also has the keys of a {_type_text(owner['then'])}."
    return "".join(f"\nIt also has the keys of a {_type_text(base)}." for base in owner.get("allOf", ()))


def _meaning(value: Schema) -> str:
    """Return the description, with the possible values."""
    for keyword, label in (("enum", "One of"), ("examples", "Such as")):
        if keyword in value:
            return f"{value['description']} {label}: `{'`, `'.join(value[keyword])}`."
    return str(value["description"])


def _type_text(value: Schema) -> str:
    if "$ref" in value:
        target = _target(value)
        return f"[{re.sub('^(an?|the) ', '', _noun(target))}](#{anchor(target['title'])})"
    if "anyOf" in value:
        return " or ".join(map(_type_text, value["anyOf"]))

    kinds = value.get("type", "string")  # that of an enum
    words = {}
    if "items" in value:
        words["array"] = f"list of {_element_text(value['items'])}"
    if "additionalProperties" in value:
        words["object"] = f"name → {_element_text(value['additionalProperties'])}"
    return " or ".join(words.get(kind, kind) for kind in ([kinds] if isinstance(kinds, str) else kinds))


def _element_text(element: Schema) -> str:
    is_union = "anyOf" in element or isinstance(element.get("type"), list)
    return f"({_type_text(element)})" if is_union else _type_text(element)


def _objects_in(value: Schema) -> Iterator[Schema]:
    if "$ref" in value:
        yield _target(value)
    for part in (*value.get("anyOf", ()), value.get("items"), value.get("additionalProperties")):
        if part:
            yield from _objects_in(part)


def _target(reference: Schema) -> Schema:
    target: Schema = _schema()["$defs"][reference["$ref"].removeprefix("#/$defs/")]
    return target


def _noun(owner: Schema) -> str:
    return str(owner["title"]).removeprefix("Keys of ")
