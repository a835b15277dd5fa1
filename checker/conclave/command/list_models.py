"""``conclave list``: describe the shipped models and their parameters."""

import argparse
import inspect
import json
from collections.abc import Mapping
from typing import Any

from conclave.base.errors import IdleParameter, ModelMistake, UsageError
from conclave.command.common import EXIT_OK, Subcommands

_ENVIRONMENT = "conclave.language."
"""The package of the base classes that declare ``n`` and the faults."""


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
    from conclave.checking.loading.find_model import find_model, shipped_mistakes, shipped_models

    shipped = shipped_mistakes if args.mistakes else shipped_models
    models = {args.model: find_model(args.model)} if args.model else shipped()
    if args.every_n:
        _show_every_n(models)
        return EXIT_OK

    entries = [_describe(name, model) for name, model in models.items()]
    if args.json:
        print(json.dumps(entries, indent=2))
    elif args.model:
        _show_model(entries[0], models[args.model])
    else:
        width = max(len(entry["name"]) for entry in entries)
        for entry in entries:
            print(f"{entry['name']:<{width}}  {entry['summary']}")

        if args.mistakes:
            print("\nconclave run NAME --diagram shows what comes of one; conclave list NAME says where it was made.")
        else:
            print("\nconclave list NAME shows the parameters of one; conclave run NAME n=3 crashes=1 checks it.")
    return EXIT_OK


def _show_every_n(models: Mapping[str, type[Any]]) -> None:
    from conclave.checking.adapters.every_n.proving import translation_error

    width = max(map(len, models))
    for name, model in models.items():
        print(f"{name:<{width}}  {translation_error(model()) or 'can be translated'}", flush=True)
    print("\nWhat can be translated may be proved: conclave run NAME crashes=1 --engine every-n --property uniqueness.")


def _describe(name: str, model: type[Any]) -> dict[str, Any]:
    from conclave.language.classes.time_inference import is_time_parameter
    from conclave.language.faults.survived import survived_faults
    from conclave.language.units import time_unit_of
    from conclave.semantics.results.election_properties import election_property_names, unclaimed_properties

    doc = (inspect.getdoc(model) or "").strip()
    unclaimed = unclaimed_properties(model)
    unit = time_unit_of(model)
    declared = model.declared_parameters
    return {
        "name": name,
        "class": model.__name__,
        "summary": " ".join(doc.split("\n\n")[0].split()),
        "file": inspect.getsourcefile(model),
        "time_unit": unit,
        "parameters": [
            {"name": p.name, "default": p.show(p.default), "takes": p.describe_values(), "doc": p.doc}
            | ({"unit": unit} if unit and is_time_parameter(model, p.name) else {})
            | ({"alias": declared.former} if declared.present_name(declared.former) == p.name else {})
            for p in declared.values()
        ],
        "survives": survived_faults(model),
        "rules": list(model.rule_names),
        "claims": [name for name in election_property_names(model) if name not in unclaimed],
        "not claimed": unclaimed,
        "properties": [name.replace("_", " ") for name in (*model.invariant_names, *model.temporal_names)],
    }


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


def _remark_on_time(entry: dict[str, Any], model: type[Any]) -> str:
    from conclave.language.timeouts.parameters import has_durations
    from conclave.language.timers import declares_timer

    if entry["time_unit"]:
        return f"unit of time: {entry['time_unit']}; a time may also be given with a unit, as in 500ms, 15s or 1m30s"
    if hasattr(model, "__conclave_facets__"):
        return ""
    if has_durations(model):
        return 'unit of time: not declared; with time_unit = "ms" in the class, a time may be given as 15s'
    return "unit of time: ticks of no fixed length" if declares_timer(model.declared_variables) else ""


def _show_model(entry: dict[str, Any], model: type[Any]) -> None:
    from conclave.checking.loading.find_model import violated_by_mistake
    from conclave.command.terminal import for_terminal
    from conclave.language.parameter_text import parse_parameters
    from conclave.semantics.traces.trace_text import printable

    print(f"{entry['name']} ({entry['class']} in {entry['file']})\n")
    print(printable(inspect.getdoc(model) or ""))

    if violated_by_mistake(model):
        failing = parse_parameters(model, []).items()
        where = " ".join(f"{name}={model.declared_parameters[name].show(value)}" for name, value in failing)
        print(f"\nIt violates {model.shows} where {where}.")

    if remark := _remark_on_time(entry, model):
        print(f"\n{remark}")
    if entry["survives"] is not None and not violated_by_mistake(model):
        faults = " ".join(f"{name}={value}" for name, value in entry["survives"].items())
        print(f"\nIt is meant to survive {faults or 'no fault'}.")

    print("\nparameters:")
    inherited = {name for base in model.__mro__ if base.__module__.startswith(_ENVIRONMENT) for name in vars(base)}
    inherited -= {model.declared_parameters.present_name(model.declared_parameters.former)}
    refused = [name for name in model.declared_parameters if name in inherited and _has_no_effect(model, name)]
    # The model's own parameters come first.
    for parameter in sorted(entry["parameters"], key=lambda parameter: parameter["name"] in inherited):
        if parameter["name"] not in refused:
            doc = printable(for_terminal(parameter["doc"]))
            unit = f"in {parameter['unit']}, " if "unit" in parameter else ""
            print(f"  {parameter['name']}={parameter['default']}  {doc} ({unit}{parameter['takes']})")

    if refused:  # other parameters may give them an effect
        print(f"\nfaults that have no effect with these defaults: {', '.join(refused)}")

    print(f"\nrules: {', '.join(entry['rules'])}")
    for key, label in (("claims", "claims"), ("not claimed", "not claimed"), ("properties", "properties of its own")):
        if entry[key]:
            print(f"{label}: {', '.join(entry[key])}")
