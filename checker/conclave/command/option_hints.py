"""The hint after an error of ``argparse``: which option, command or parameter the user has probably meant."""

import difflib
import re
from argparse import ArgumentParser

_SYNONYMS = {
    "--threads": ("--processes", "--jobs", "--cores", "--workers", "-j"),
    "--processes": ("--threads", "--jobs", "--cores", "--workers", "-j"),
    "--seconds": ("--budget", "--time-limit", "--timeout"),
    "--count-messages": ("--bounds",),
}
"""What other commands and other tools call an option."""


def hint_for(parser: ArgumentParser, message: str) -> str:
    """Return a suffix for the message, such as "; did you mean --property?"; empty if there is no likely fix."""
    if choice := re.match(r".*invalid choice: '(.*?)'", message):
        return _choice_hint(parser, choice[1])
    if unknown := re.fullmatch(r"unrecognized arguments: ((-[\w-]+).*)", message):
        return _option_hint(parser, unknown[2], unknown[1])
    return ""


def _choice_hint(parser: ArgumentParser, word: str) -> str:
    if parser.prog == "conclave" and word.endswith((".py", ".toml")):
        return f"; write conclave {'run' if word.endswith('.py') else 'check'} {word}"
    choices = [name for action in parser._actions for name in action.choices or ()]
    close = difflib.get_close_matches(word, choices, n=1, cutoff=0.8)
    return f"; did you mean {close[0]}?" if close else ""


def _option_hint(parser: ArgumentParser, option: str, arguments: str) -> str:
    """``option`` is the first of the unrecognized ``arguments``."""
    options = {flag.lstrip("-"): flag for flag in parser._option_string_actions}  # dashes would make all look alike
    if close := difflib.get_close_matches(option.lstrip("-"), options, n=1, cutoff=0.8):
        return f"; did you mean {options[close[0]]}?"

    takes_parameters = any(action.dest == "parameters" for action in parser._actions)
    assignments = _as_parameters(arguments) if takes_parameters else ""
    for flag in options.values():
        if option in _SYNONYMS.get(flag, ()):
            is_ambiguous = assignments and option == "--timeout"  # many models have a parameter of that name
            return (
                f"; did you mean {flag}, or the parameter {assignments}?" if is_ambiguous else f"; did you mean {flag}?"
            )
    return f"; a parameter of a model has no dashes: {assignments}" if assignments else ""


def _as_parameters(arguments: str) -> str:
    """Return "n=3 loop_wait=5" for "--n 3 --loop-wait=5"; empty unless each option has a value."""
    pair = r"--?(\w[\w-]*)[= ]([^\s-]\S*)"
    if not re.fullmatch(f"{pair}( {pair})*", arguments):
        return ""
    return " ".join(f"{name.replace('-', '_')}={value}" for name, value in re.findall(pair, arguments))
