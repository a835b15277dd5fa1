"""Names the external processes that the faults of links spare, since a reader would take them to be covered."""

from collections.abc import Iterator

from conclave.language.coordination import Coordination
from conclave.language.diagnostics.source_positions import is_shipped_model
from conclave.language.faults.party_cuts import has_party_cuts
from conclave.language.faults.store_faults import store_budget
from conclave.language.model import Model
from conclave.language.partitions import Partitions
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.results.assumptions import Assumption, AssumptionKind


def assumed_reachable(model: Model) -> Iterator[Assumption]:
    if not isinstance(model, Partitions) or Traits.of(model).has_live_runs:  # any link of a program can fail
        return
    links_fail = model.partitions or model.broken_links or model.cut_links or model.__any_topology__
    if links_fail and isinstance(model, Coordination) and not model.__store_cuts__():
        name = store_budget(type(model))
        yield _reachable("the service", f"when links between nodes fail; {name}=1 cuts a node off from it")

    for party in model.declared_parties.values():
        member = party.resolve(model.parameters, model).first
        if links_fail and not has_party_cuts(model):
            yield _reachable(party.title, "when links between nodes fail; party_cuts=1 cuts a node off from it")
        elif has_party_cuts(model) and all(links.excludes(member) for links in model.networks.values()):
            circumstances = (
                "in every step that does not call reaches(i, party): a cut blocks only messages and such steps"
            )
            brief = (
                "a cut stops all calls"
                if is_shipped_model(type(model))
                else "a cut stops only steps that ask reaches()"
            )
            yield _reachable(party.title, circumstances, brief)


def _reachable(title: str, circumstances: str, brief: str = "") -> Assumption:
    subject = title.replace(":", "")
    return Assumption(
        AssumptionKind.REACHABLE,
        subject,
        text=f"{title} stays reachable {circumstances}",
        brief=brief or f"{title} stays reachable",
    )
