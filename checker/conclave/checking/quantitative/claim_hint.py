"""The note that names the claim "with probability 1" if a counterexample may be mere bad luck."""

from conclave.language.election import AllBut, Election
from conclave.semantics.results.election_properties import MAY_BE_ALMOST_SURE, unclaimed_properties
from conclave.semantics.results.verdict import Run
from conclave.semantics.traces.random_loops import random_rules_in_loop
from conclave.semantics.traces.trace_text import join_with_and


def probability_claim_hint(result: Run) -> str:
    """Return the note, or "" if no loop of termination or recovery repeats a random choice."""
    cls = type(result.model)
    if not issubclass(cls, Election):
        return ""
    verdicts = [v for name, v in result.violated.items() if name in MAY_BE_ALMOST_SURE and not v.is_almost_sure]
    rules = dict.fromkeys(name for verdict in verdicts for name in random_rules_in_loop(verdict.trace))
    if not rules:
        return ""

    violated = {verdict.property for verdict in verdicts}
    omitted = set(unclaimed_properties(cls)) - violated
    arguments = [f'"{name}"' for name in MAY_BE_ALMOST_SURE if name not in omitted]
    if isinstance(cls.claims, AllBut | tuple | list) and cls.claims != AllBut(()):
        arguments.append("besides=<the present claims>")
    return (
        f"a loop in which {join_with_and(list(rules))} always has the same outcomes, such as ties, has probability 0; "
        f"to ignore such runs, write claims = with_probability_1({', '.join(arguments)})"
    )
