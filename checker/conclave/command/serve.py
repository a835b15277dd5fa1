"""``conclave serve ACTOR --node K [name=value ...]``: run one actor on a real network."""

import argparse
import signal
from typing import Any

from conclave.base.interrupts import raise_interrupt
from conclave.command.common import EXIT_FAILED, EXIT_OK, Subcommands


def add_to(commands: Subcommands) -> None:
    command = commands.add_parser(
        "serve",
        help="run one node of an Actor on a real network",
        description="Run one node or party of an Actor, with JSON over TCP and a file as its disk.",
        epilog="Example: conclave serve ./highest.py n=3 --node 0",
    )

    command.add_argument("model", metavar="ACTOR", help="a file with a subclass of Actor: ./raft.py or ./raft.py:Raft")
    command.add_argument("parameters", nargs="*", metavar="name=value", help="n, and the parameters of the class")
    command.add_argument("--node", required=True, metavar="K", help="the number of a node, or the name of a party")
    command.add_argument("--disk", metavar="FILE", help="its stable storage (default: CLASS-K.json)")
    command.add_argument(
        "--port", type=int, default=7400, help="node K listens on loopback at PORT + K (default: 7400)"
    )
    command.add_argument("--addresses", metavar="HOST:PORT,...", help="of each node and party, in place of loopback")
    command.add_argument("--tick", type=float, default=0.1, metavar="S", help="seconds of a tick (default: 0.1)")
    command.add_argument(
        "--patience",
        type=float,
        default=10,
        metavar="S",
        help="seconds to wait for the others at a first start (default: 10)",
    )
    command.set_defaults(action=run)


def run(args: argparse.Namespace) -> int:
    import asyncio
    import logging

    from conclave.base.errors import ConclaveError, UsageError
    from conclave.language.parameter_text import parse_parameters
    from conclave.loading.find_model import find_model
    from conclave.systems.actors.binding import origin_of
    from conclave.systems.actors.import_guard import importing_for_real
    from conclave.systems.actors.model import ActorSystem
    from conclave.systems.actors.serve import serve

    with importing_for_real():
        model = find_model(args.model)
    if not issubclass(model, ActorSystem):
        raise UsageError(f"{args.model} is a model, which can only be checked: write an Actor (conclave help actors)")
    actor_class: Any = origin_of(model).actor_class
    given = {arg.partition("=")[0].strip() for arg in args.parameters}
    values = {name: value for name, value in parse_parameters(model, args.parameters).items() if name in given}

    logging.basicConfig(level=logging.INFO, format="%(asctime)s %(message)s")
    disk = args.disk or f"{model.__name__.lower()}-{args.node}.json"
    addresses = args.addresses.split(",") if args.addresses else ()
    options = {"port": args.port, "tick": args.tick, "patience": args.patience}

    if signal.getsignal(signal.SIGINT) is raise_interrupt:  # asyncio cancels its task only in place of Python's handler
        signal.signal(signal.SIGINT, signal.default_int_handler)
    try:
        asyncio.run(serve(actor_class, args.node, disk=disk, addresses=addresses, **options, **values))
    except KeyboardInterrupt:
        pass
    except ConclaveError:
        raise
    except Exception:
        logging.exception("the actor has raised an exception, and stops")
        return EXIT_FAILED
    return EXIT_OK
