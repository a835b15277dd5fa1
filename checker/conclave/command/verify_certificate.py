"""``conclave verify-certificate FILE``: check the proof in a certificate against its model."""

import argparse
from pathlib import Path

from conclave.command.common import EXIT_FAILED, EXIT_OK, Subcommands, parse_seconds
from conclave.command.terminal import wrap_text


def add_to(commands: Subcommands) -> None:
    command = commands.add_parser(
        "verify-certificate",
        help="check the proof in a certificate",
        description="Derive the proof obligations from the model again, and have Z3 prove them, and then cvc5 if it "
        "is installed. A certificate that does not match its model is refused.",
        epilog="Example: conclave run chang-roberts n=3 --engine induction --property uniqueness --certificate "
        "proof.smt2 && conclave verify-certificate proof.smt2",
    )
    command.add_argument("file", help="what conclave run ... --certificate has written")
    command.add_argument(
        "--model",
        metavar="MODEL",
        help="where the model is now (default: where the certificate says, seen from its folder)",
    )
    command.add_argument("--seconds", type=parse_seconds, metavar="S", help="time limit in seconds for the solvers")
    command.add_argument(
        "--solver",
        choices=("z3", "cvc5"),
        help="z3: ask Z3 alone; cvc5: require a proof by cvc5 as well (default: ask cvc5 if it is installed)",
    )
    command.set_defaults(action=run)


def run(args: argparse.Namespace) -> int:
    from conclave.checking.verify_certificate import check_certificate

    origin, result = check_certificate(Path(args.file), args.model, args.seconds, args.solver)
    print(" ".join([origin.model, *origin.parameters]) + f": {origin.property}")
    status = "✓ accepted" if result.accepted else "✗ refused"
    print(wrap_text(result.reason, f"  {status}: ", 4))
    return EXIT_OK if result.accepted else EXIT_FAILED
