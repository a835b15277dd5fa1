"""Formats an *unknown*: one reason, its strongest answer, its strongest evidence, and one command."""

import argparse
import shlex
from collections.abc import Sequence

from conclave.base.exact import exact_text
from conclave.base.text import Text
from conclave.command.common import options_to_repeat
from conclave.command.terminal import colorize, for_terminal
from conclave.semantics.results.verdict import Outcome, Run, Verdict
from conclave.semantics.results.weaker import describe_delays, describe_weaker


def unknown_text(result: Run, verdict: Verdict, above: Sequence[Verdict], verbose: bool = False) -> str:
    """Return what follows the name of an unknown property. ``above``: the verdicts that are printed before it."""
    is_repeated = any(one.outcome is Outcome.UNKNOWN and one.reason == verdict.reason for one in above)
    reason = ", for the same reason" if is_repeated else Text(": ", for_terminal(verdict.reason))
    findings = [describe_weaker(verdict.weaker, describe_delays(result.model)), *map(str, verdict.tried)]
    return Text(colorize("unknown", Outcome.UNKNOWN), reason, *(f"; {one}" for one in findings if one))


def unknown_command(args: argparse.Namespace, result: Run) -> str:
    """Return the next step for the unknown properties of a result, as one item of the block "next", or ""."""
    refuted = next((answer for one in result.verdicts for answer in one.weaker if not answer.holds), None)
    if refuted is None:
        return ""
    kept = [word for word in args.parameters if word.partition("=")[0] not in refuted.parameters]
    changed = [f"{name}={exact_text(value)}" for name, value in refuted.parameters.items()]
    return shlex.join(["conclave", "run", args.model, *kept, *changed, *options_to_repeat(args)])
