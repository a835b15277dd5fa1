"""``conclave list``: describe the shipped models and their parameters."""

import argparse
import json
from collections.abc import Mapping
from typing import Any

from conclave.base.errors import IdleParameter, ModelMistake, UsageError
from conclave.command.common import EXIT_OK, Subcommands


def add_to(commands: Subcommands) -> None:
    command = commands.add_parser("list", help="list the shipped models", description="List the shipped models.")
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
    from conclave.command.manual.gallery_facts import describe
    from conclave.loading.find_model import find_model, shipped_mistakes, shipped_models

    shipped = shipped_mistakes if args.mistakes else shipped_models
    models = {args.model: find_model(args.model)} if args.model else shipped()
    if args.every_n:
        _show_every_n(models)
        return EXIT_OK

    entries = [describe(name, model) for name, model in models.items()]
    if args.json:
        print(json.dumps(entries, indent=2))
    elif args.model:
        _show_model(entries[0], models[args.model])
    else:
        width = max(len(entry["name"]) for entry in entries)
        for entry in entries:
            print(f"{entry['name']:<{width}}  {_without_markup(entry['summary'])}")

        if args.mistakes:
            print("\nconclave run NAME --diagram shows what comes of one; conclave list NAME says where it was made.")
        else:
            print("\nconclave list NAME shows the parameters of one; conclave run NAME n=3 crashes=1 checks it.")
    return EXIT_OK


def _without_markup(docstring: str) -> str:
    return docstring.replace("``", "")


def _show_every_n(models: Mapping[str, type[Any]]) -> None:
    from conclave.checking.adapters.every_n.proving import translation_error

    width = max(map(len, models))
    for name, model in models.items():
        print(f"{name:<{width}}  {translation_error(model()) or 'can be translated'}", flush=True)
    print("\nWhat can be translated may be proved: conclave run NAME crashes=1 --engine every-n --property uniqueness.")


def _has_no_effect(model: type[Any], name: str) -> bool:
    """Return whether the model refuses the fault ``name`` if all other parameters have their defaults."""
    from conclave.language.parameter_text import instantiate, parse_parameters

    if name != "order" and model.declared_parameters[name].default != 0:
        return False

    try:
        setting = "order=any" if name == "order" else f"{name}=1"
        instantiate(model, parse_parameters(model, [setting]))
    except (UsageError, ModelMistake) as refusal:
        return isinstance(refusal, IdleParameter)
    return False


def _show_model(entry: dict[str, Any], model: type[Any]) -> None:
    from conclave.command.manual import gallery_facts as facts
    from conclave.loading.find_model import violated_by_mistake
    from conclave.semantics.traces.trace_text import printable

    print(f"{entry['name']} ({entry['class']} in {entry['file']})")
    if description := "\n\n".join(facts.paragraphs_of(model)):
        print(f"\n{printable(_without_markup(description))}")

    if violated_by_mistake(model):
        print(f"\nIt violates {model.shows} where {facts.assignments(facts.failing_parameters(model))}.")

    if remark := facts.remark_on_time(model):
        print(f"\n{remark}")
    if entry["survives"] is not None and not violated_by_mistake(model):
        print(f"\nIt is meant to survive {facts.assignments(entry['survives']) or 'no fault'}.")

    print("\nparameters:")
    own = facts.own_parameters(model)
    inherited = facts.inherited_parameters(model)
    refused = [name for name in model.declared_parameters if name in inherited and _has_no_effect(model, name)]
    accepted = [parameter for parameter in entry["parameters"] if parameter["name"] not in refused]
    for parameter in sorted(accepted, key=lambda one: (one["name"] not in own, one["name"] in inherited)):
        print(f"  {parameter['name']}={parameter['default']}  {printable(facts.meaning_of(parameter))}")

    if refused:  # other parameters may give them an effect
        print(f"\nfaults that have no effect with these defaults: {', '.join(refused)}")

    print(f"\nrules: {', '.join(entry['rules'])}")
    for key, label in (("claims", "claims"), ("not claimed", "not claimed"), ("properties", "properties of its own")):
        if entry[key]:
            print(f"{label}: {', '.join(entry[key])}")

    if model.__module__.startswith("conclave.models."):
        print(f"\nconclave help {entry['name']} says more about it.")
