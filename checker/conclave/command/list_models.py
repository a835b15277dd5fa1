"""``conclave list``: describe the shipped models and their parameters."""

from __future__ import annotations

import argparse
import inspect
import json
import sys
from collections.abc import Mapping
from typing import Any

from conclave.command.common import EXPECTED

NAME = "list"


def add_to(commands: Any) -> None:
    command = commands.add_parser(NAME, help="list the shipped models", description="List the shipped models.")
    command.add_argument("model", nargs="?", help="show one model with its parameters and properties")
    command.add_argument(
        "--mistakes", action="store_true", help="list mistakes of real systems, each a model that you can run"
    )
    command.add_argument(
        "--every-n",
        action="store_true",
        help="show which models --engine every-n can translate, and what prevents the others",
    )
    command.add_argument("--json", action="store_true", help="print the list as JSON")
    command.set_defaults(action=run)


def run(args: argparse.Namespace) -> int:
    from conclave.checking.find_model import find_model, mistakes, shipped

    models = {args.model: find_model(args.model)} if args.model else mistakes() if args.mistakes else shipped()
    if args.every_n:
        _show_every_n(models)
        return EXPECTED
    entries = [_entry(name, model) for name, model in models.items()]
    if args.json:
        json.dump(entries, sys.stdout, indent=2)
        print()
        return EXPECTED
    if args.model:
        _show(entries[0], models[args.model])
    else:
        width = max(len(entry["name"]) for entry in entries)
        for entry in entries:
            print(f"{entry['name']:<{width}}  {entry['summary']}")
        if args.mistakes:
            print("\nconclave run NAME --diagram shows what comes of one; conclave list NAME says where it was made.")
        else:
            print("\nconclave list NAME shows the parameters of one; conclave run NAME n=3 checks it.")
    return EXPECTED


def _show_every_n(models: Mapping[str, type[Any]]) -> None:
    from conclave.checking.engines.every_n import obstacle

    width = max(map(len, models))
    for name, model in models.items():
        print(f"{name:<{width}}  {obstacle(model()) or 'can be translated'}", flush=True)
    print("\nWhat can be translated may be proved: conclave run NAME --engine every-n --property uniqueness.")


def _entry(name: str, model: type[Any]) -> dict[str, Any]:
    from conclave.runs.claims import names_of_claims, not_claimed

    doc = (inspect.getdoc(model) or "").strip()
    unclaimed = not_claimed(model)
    return {
        "name": name,
        "class": model.__name__,
        "summary": " ".join(doc.split("\n\n")[0].split()),
        "file": inspect.getsourcefile(model),
        "parameters": [
            {"name": p.name, "default": p.show(p.default), "takes": p.takes(), "doc": p.doc}
            for p in model.declared_parameters.values()
        ],
        "rules": list(model.rule_names),
        "claims": [name for name in names_of_claims(model) if name not in unclaimed],
        "not claimed": unclaimed,
        "properties": [name.replace("_", " ") for name in (*model.invariant_names, *model.temporal_names)],
    }


def _where(mistake: type[Any]) -> dict[str, str]:
    """Return the parameters with which a mistake shows, formatted as on the command line."""
    from conclave.language.parameter_words import parse_parameters

    return {
        name: mistake.declared_parameters[name].show(value) for name, value in parse_parameters(mistake, []).items()
    }


def _show(entry: dict[str, Any], model: type[Any]) -> None:
    from conclave.checking.find_model import shown_by
    from conclave.runs.words import printable

    print(f"{entry['name']} ({entry['class']} in {entry['file']})\n")
    print(printable(inspect.getdoc(model) or ""))
    if shown_by(model):
        print(
            f"\nIt violates {model.shows} where {' '.join(f'{name}={value}' for name, value in _where(model).items())}."
        )
    print("\nparameters:")
    for parameter in entry["parameters"]:
        print(f"  {parameter['name']}={parameter['default']}  {printable(parameter['doc'])} ({parameter['takes']})")
    print(f"\nrules: {', '.join(entry['rules'])}")
    for label, names in (
        ("claims", entry["claims"]),
        ("not claimed", entry["not claimed"]),
        ("properties of its own", entry["properties"]),
    ):
        if names:
            print(f"{label}: {', '.join(names)}")
