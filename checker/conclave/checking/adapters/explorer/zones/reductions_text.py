"""Says for ``--plan`` which reductions a search of zones has used, and why each other one is off."""

from collections.abc import Container, Sequence
from dataclasses import dataclass

from conclave.base.numerals import plural
from conclave.checking.adapters.explorer.obsolete_proof import OBSOLETE_MESSAGES
from conclave.checking.adapters.explorer.zones.eager import EagerFindings
from conclave.checking.adapters.explorer.zones.forgetting import obstacle_to_resets
from conclave.checking.adapters.explorer.zones.proof_budget import SYMMETRY
from conclave.engines.zones.automaton import Automaton
from conclave.engines.zones.folding import obstacle_to_folding
from conclave.engines.zones.locality import obstacle_to_locality
from conclave.engines.zones.resets import reset_cells
from conclave.engines.zones.symmetry import Renamed
from conclave.semantics.requests.request import Request
from conclave.semantics.traces.trace_text import join_with_and
from conclave.semantics.transitions.system import IgnoredMessages

_NOT_NEEDED = "not tried: the search is small"
_UNFINISHED = "off: its proof has not ended"
_EXACT = "off: this command or engine counts exact zones"


@dataclass(frozen=True)
class ReductionsText:
    """postponed: the proofs that wait for more work."""

    request: Request
    automaton: Automaton
    postponed: Container[str]

    def symmetry(self, renamings: Sequence[Renamed] | None, names_nodes: bool) -> str:
        if renamings is not None and len(renamings) > 1:
            return f"on: {plural(len(renamings), 'renaming')} of the nodes"
        if self.request.options.get("no_symmetry"):
            return "off: --no-symmetry"
        if names_nodes:
            return "off: a formula names the step of a node"
        if SYMMETRY in self.postponed:
            return _UNFINISHED
        return self._if_tried("no renaming of the nodes is proved to keep the steps and the durations")

    def dead_variables(self) -> str:
        cells = self.automaton.control.cells
        if names := sorted({cells[cell].variable for cell in reset_cells(self.automaton.resets)}):
            return f"on: {join_with_and(names)}"
        if obstacle := obstacle_to_resets(self.request, self.automaton):
            return f"off: {obstacle}"
        return self._if_tried("few states are proved to keep a value that is never read")

    def ignored_messages(self, ignored: Sequence[IgnoredMessages] | None, has_eager_steps: bool) -> str:
        if ignored:
            return f"on: {plural(len(ignored), 'link')}"
        if ignored is not None:
            return "off: no message is proved to be ignored for good"
        if OBSOLETE_MESSAGES in self.postponed:
            return _UNFINISHED
        if not self.request.policy.zones_may_drop_messages:
            return _EXACT
        if not self.automaton.timing.links:
            return "off: the model has no links"
        return "not tried: eager steps come first" if has_eager_steps else _NOT_NEEDED

    def hulls(self, are_used: bool) -> str:
        if are_used:
            return "on"
        return self._if_tried("most states have few zones") if self._may_use_hulls else _EXACT

    def eager_steps(self, eager: EagerFindings | None, lacks_locality: bool) -> str:
        if eager is not None and eager.search.eager is not None:
            fields = eager.search.fields
            kind = "a refreshing delivery" if eager.search.eager.refreshing else "an eager step"
            return f"on: {fields.eager_zones / max(fields.expanded, 1):.0%} of its zones have {kind}"
        control = self.automaton.control
        if obstacle := obstacle_to_locality(control.model):
            return f"off: {obstacle}"
        if control.gaps:
            return "off: a number grows forever"
        if lacks_locality:
            return "off: a step uses more than its node's variables, a fault is no crash or restart, or links are many"
        if not self._may_use_hulls:
            return _EXACT
        return self._if_tried("the search has ended or dropped ignored messages first")

    def folded_links(self) -> str:
        if not self.automaton.clocks.stalls:
            return "off: no link stalls"
        obstacle = obstacle_to_folding(self.automaton)
        return f"off: {obstacle}" if obstacle else 'possible, in a row "any stall"'

    @property
    def _may_use_hulls(self) -> bool:
        return self.request.policy.may_use_hulls and not self.request.options.get("exhaustive")

    def _if_tried(self, finding: str) -> str:
        return f"off: {finding}" if self.request.tactics.history.has_many_zones else _NOT_NEEDED
