"""Confluence reduction: proves for each step in which local states a search may take it at once.

A step *a* is *confluent* in a state if it is enabled there and its *condition* holds. The search takes confluent steps
as long as there are any, and stores only the state at the end, from which it takes all steps or those of a stubborn set
(``stubborn_sets.py``). A condition depends on the state of the step's process, on the message that it receives, and on
little else. It is the greatest one for which the following hold in every state t that satisfies ``invariant.py`` and in
which *a* is confluent:

1. *Confluence.* For every other step b that is enabled in t, b is enabled in a(t), and either b(a(t)) = b(t), as when a
   crash wipes out all that *a* did; or *a* is confluent in b(t), and b(a(t)) = a(b(t)). It also suffices that b is a
   model error in a(t).
2. *Visibility.* If t violates an invariant, so does a(t); if a step or predicate is a model error in t, it is in a(t).
3. *a* is fair and no fault, so that no run ends where it is enabled.

Say that r *covers* t if confluent steps lead from t to r. Let the stored state r cover t, and let b lead from t to u.
Move b along the confluent steps, by (1). Either it is one of them, and r covers u by a shorter path; or b(r) covers u,
and so does the stored state that follows. So every reachable state is covered by a stored one, or the search meets a
model error. (J. F. Groote, J. van de Pol, *State Space Reduction Using Partial τ-Confluence*, MFCS 2000; S. Blom, J.
van de Pol, *State Space Reduction by Proving Confluence*, CAV 2002.) What follows from that:

* *Invariants, witnesses and properties of steps* are all invariants to an engine. By (2), a stored state violates one
  if any state does.
* *Quiescent and terminal states*, and all in which a run may end, have no confluent step by (3), so they are stored.
* *Cycles of confluent steps* do no harm. The argument needs no normal form, so the search may stop and store at any
  point.
* *Fairness.* An infinite run is mirrored by an infinite path of stored states, but that path need not be fair if the
  run is. ``checking/adapters/por/endless_runs.py`` says which fairness carries over.
* *Full links.* Confluent receiving hides an overflow. The proof is for links of any length, so if the search meets no
  overflow, it covers the model without capacities, which has all runs of the given one. Whether a declared capacity
  suffices stays open. Overflows of all other sizes are model errors, and are found by (2).
* *The horizon.* A step that a bound cuts off is disabled, so all runs within the bounds are covered. The search may
  miss that a bound is reached, so its scope names all bounds.
* *Counters* are normalized after each step, which enables no fewer steps and changes no result. (1) is proved without
  that, and a condition must stay true under normalization.
* *Dead variables* (``dead_variables.py``) are reset, and states that differ only in them count as equal in (1).
* *Timers* need nothing: the guard of a tick says that no urgent step is enabled. ``timing.py`` has timeouts.
* *Symmetry.* A condition is right only within the invariant, which need not be symmetric. So the search must never
  leave the states that steps and resets reach. These are symmetric if the symmetry commutes with steps *and* resets,
  which ``engines/search/symmetry/proof.py`` proves. In them, the images of confluent steps under a symmetry satisfy (1)
  to (3) as well, and so does the union of all. ``README.md`` has all pairs of reductions.
"""

from oxidd.bcdd import BCDDFunction as Bdd

from conclave.engines.bdd.diagrams import AND
from conclave.engines.confluence.commutation import AbstractSystem


def confluent_condition(abstract: AbstractSystem, k: int) -> Bdd:
    """Return the condition of the k-th step. It is meaningful only where the step succeeds."""
    variables = abstract.variables
    instance = abstract.instances[k]
    step = abstract.steps[k]
    variables.begin_task()

    # The condition may read only the cells in ``key``. All other variables are quantified away.
    link = abstract.system.block_of(instance.label).queue
    key = abstract.local_cells[abstract.system.process_of(instance)] | abstract.scalars_read(step)
    key |= variables.links.keys() & {link}
    hidden = variables.all_but(bit for cell in key for bit in variables.of(cell))
    enabled = abstract.invariant.about(key | step.reads) & step.succeeds
    condition = possible = enabled.exists(hidden)

    # No timeout expires on time beside it (``timing.py``).
    condition &= ~enabled.apply_exists(AND, ~abstract.prevents_halt[k], hidden)

    # Visibility, (2) above.
    for hides, known in abstract.hiding(step, key):
        condition &= ~hides.apply_exists(AND, known, hidden)

    # Confluence, (1) above. The condition must also survive normalization, and each step that it commutes with.
    lowerings = (abstract.lowering(shift, key) for shift in abstract.shifts)
    must_stay = [(enabled & states, preimage) for states, preimage in lowerings]
    for other in abstract.steps.values():
        if other is not step and (other.writes & key or step.interferes(other)) and condition.satisfiable():
            variables.check_effort(condition, condition)
            known = abstract.invariant.about(key | step.reads | other.reads, key | other.heads)
            conflict, commutes = abstract.compare(step, other, known & condition & step.succeeds)
            condition &= ~conflict.exists(hidden)
            if other.writes & key and commutes.satisfiable():
                must_stay.append((commutes, abstract.preimage(other, step)))
    stable = variables.greatest_stable(condition, must_stay, hidden)
    return variables.simplified(stable, possible) & abstract.none_is_due
