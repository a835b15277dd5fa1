"""Finds the cycles of a reduced graph that a fair run may follow forever.

An infinite run is mirrored by an infinite path of stored states (``engines/confluence/conditions.py``), whose
transitions are steps of that run. Eventually, the path takes only *lasting* transitions, each infinitely often, and
these are strongly connected. Transitions that cannot be lasting are removed, as long as there are any:

* a step that excuses the run if it is taken infinitely often, such as a fault;
* a step out of a state that enables a strongly fair step, if the component never takes that. The run lags behind the
  path by some confluent steps, so this needs a reason why the run enables that step, too. There are two:

  - The rule is *guarded*: the reduction has no confluent step that enables it.
  - Both steps are timeouts that expire on time. The run has then halted, and so has no confluent step to lag by;

* for a claim with probability 1, a random choice of which some outcome leaves the component, for a state from which
  only a fault can lead to the horizon. Beyond that, the run might return.

Faults, timeouts, guarded rules and random choices are never confluent, so the path shows each of them that the run
takes. All other fairness is ignored. Stubborn sets put steps off, so the graph must have no partial state.
"""

from collections.abc import Collection, Hashable, Iterator, Mapping
from functools import cached_property

import numpy as np

from conclave.base.deadline import check_deadlines
from conclave.engines.liveness.ctl import exists_until
from conclave.engines.liveness.graph.csr import BoolArray, Int32Array, Int64Array
from conclave.engines.liveness.graph.labels import choice_of
from conclave.engines.liveness.graph.scc import find_sccs
from conclave.engines.liveness.run_graph import RunGraph
from conclave.engines.liveness.symmetry.quotient_graph import QuotientGraph
from conclave.language.classes.bound_rules import Expiry, Rule
from conclave.language.rules import Fairness, FairnessGroup
from conclave.semantics.traces.random_loops import chooses_at_random
from conclave.semantics.transitions.expr import Sort, cells_in
from conclave.semantics.transitions.system import TransitionSystem


def rules_to_guard(system: TransitionSystem) -> frozenset[str]:
    """Return the strongly fair rules whose guards read no queue. Guarding one that does would leave no confluent step.

    The guard of an instance that takes an element from a bag does not tell which of its steps is enabled.
    """
    names = {rule.name for rule in system.rules if _is_strongly_fair(rule) and rule.expiry is None}
    for instance in system.instances:
        if instance.message_code is not None or any(
            system.cells[cell].kind is Sort.FIFO for cell in cells_in([instance.guard])
        ):
            names.discard(system.rules[instance.rule].name)
    return frozenset(names)


def _is_strongly_fair(rule: Rule) -> bool:
    """Whether the rule has strong fairness that no step of another rule, and no other message, can satisfy."""
    is_own = rule.per is not FairnessGroup.NODE and rule.network is None
    return rule.is_fair and rule.fairness is Fairness.STRONG and is_own


class EndlessRuns:
    """The cycles of one reduced graph. ``guarded`` names the rules that no confluent step enables."""

    def __init__(self, runs: RunGraph, guarded: Collection[str]) -> None:
        self._runs = runs
        graph = runs.graph
        rules = runs.exploration.system.rules
        rule_of_label = runs.labels.rules()

        self._sources = np.repeat(np.arange(graph.states, dtype=np.int32), np.diff(graph.offsets))
        self._is_on_time = runs.labels_of(lambda rule: rule.expiry is Expiry.ON_TIME)
        self._is_guarded = runs.labels_of(lambda rule: rule.name in guarded)
        self._is_random = runs.labels_of(chooses_at_random)

        self._group_of_label: Int32Array = runs.fairness.group_of_label
        if isinstance(runs, QuotientGraph):  # along a path of representatives, the nodes change their names
            methods = [rule.method for rule in rules]
            self._group_of_label = np.array([methods.index(method) for method in methods], np.int32)[rule_of_label]
        is_strong = runs.labels_of(_is_strongly_fair)
        self._is_demanded = is_strong & (self._is_guarded | self._is_on_time)

    def lasting_transitions(self, excusing_steps: Collection[str], is_almost_sure: bool = False) -> BoolArray:
        """Return those that a fair run may take forever, within the horizon and with finitely many of these steps."""
        runs = self._runs
        is_excused = np.logical_or.reduce([runs.labels.horizon(), *map(runs.step_mask, excusing_steps)])
        return self._pruned(~is_excused[runs.graph.labels], is_almost_sure and self._are_choices_fixed())

    def recurring_halts(self, lasting: BoolArray) -> Int64Array | None:
        """Return states of which each run with these lasting transitions visits one; None if it need not halt."""
        is_on_time = self._is_on_time[self._runs.graph.labels]
        if self._pruned(lasting & ~is_on_time, has_chance=False).any():
            return None
        return np.unique(self._sources[lasting & is_on_time]).astype(np.int64)

    def _pruned(self, lasting: BoolArray, has_chance: bool) -> BoolArray:
        runs = self._runs
        while True:
            check_deadlines()
            component = self._components(lasting)
            lasting &= component[self._sources] == component[runs.graph.targets]
            count = np.count_nonzero(lasting)
            for unfair in self._unfair(lasting, component):
                lasting &= ~unfair
            if has_chance:
                lasting &= ~self._of_leaving_choices(lasting)
            if np.count_nonzero(lasting) in (0, count):
                return lasting

    def _components(self, kept: BoolArray) -> Int32Array:
        graph = self._runs.graph.restricted(kept)
        region = np.zeros(graph.states, np.int32)
        return find_sccs(graph.offsets, graph.targets, region, np.arange(graph.states)).component

    def _unfair(self, lasting: BoolArray, component: Int32Array) -> Iterator[BoolArray]:
        """Yield for each fairness group the transitions that would starve it."""
        labels = self._runs.graph.labels
        sources = self._sources
        for group in np.unique(self._group_of_label[self._is_demanded]):
            is_member = self._group_of_label == group
            is_served = np.zeros(component.size, np.bool_)
            is_served[component[sources[lasting & is_member[labels]]]] = True

            is_enabled = self._runs.graph.origins((is_member & self._is_demanded)[labels])
            starves = (is_enabled & ~is_served[component])[sources]
            yield starves if self._is_guarded[is_member].all() else starves & self._is_on_time[labels]

    def _of_leaving_choices(self, lasting: BoolArray) -> BoolArray:
        """Return the transitions of the random choices that have an outcome which is not lasting."""
        labels = self._runs.graph.labels
        choice_of_label, rules = self._runs.labels.choices()
        random = np.flatnonzero(self._is_random[labels])
        choices = self._sources[random].astype(np.int64) * len(rules) + choice_of_label[labels[random]]

        leaves = np.zeros_like(lasting)
        is_final = ~lasting[random] & ~self._may_be_cut[self._runs.graph.targets[random]]
        leaves[random] = np.isin(choices, choices[is_final])
        return leaves

    @cached_property
    def _may_be_cut(self) -> BoolArray:
        runs = self._runs
        if runs.sink is None:
            return np.zeros(runs.graph.states, np.bool_)
        graph = runs.sink.graph
        faultless = graph.restricted(~runs.labels.faults()[graph.labels])
        return exists_until(faultless, np.arange(graph.states) == graph.states - 1)

    def _are_choices_fixed(self) -> bool:
        """Return whether the outcomes of each choice are enabled together, and stay one choice under symmetry."""
        runs = self._runs
        system = runs.exploration.compiled.system
        choices = [choice_of(system, system.block_of(instance.label)) for instance in system.instances]
        random = [k for k, instance in enumerate(system.instances) if chooses_at_random(system.rules[instance.rule])]
        if len({(choices[k], system.instances[k].guard) for k in random}) > len({choices[k] for k in random}):
            return False
        return _respects_symmetry(runs, {k: choices[k] for k in random})


def has_symmetric_fairness(runs: RunGraph) -> bool:
    """Return whether renaming nodes keeps a run fair. A symmetry of the steps may tear a group of ``per=`` apart."""
    system = runs.exploration.compiled.system
    groups: dict[int, Hashable] = {}
    for k, instance in enumerate(system.instances):
        rule = system.rules[instance.rule]
        if rule.is_fair:
            block = system.block_of(instance.label)
            groups[k] = rule.fairness_group(block.arguments) or choice_of(system, block)
    return _respects_symmetry(runs, groups)


def _respects_symmetry(runs: RunGraph, classes: Mapping[int, Hashable]) -> bool:
    """Return whether each symmetry maps the instances of a class into one class. It maps a rule to itself."""
    symmetries = runs.search.prover.proved.values() if isinstance(runs, QuotientGraph) else ()
    count = len(set(classes.values()))
    return all(len({(classes[k], classes[proved.images[k]]) for k in classes}) == count for proved in symmetries)
