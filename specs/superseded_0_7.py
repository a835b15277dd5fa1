"""The forms that four properties have in the suites of version 0.7 and earlier, named as in "recovery (0.7)".

They ask all live nodes to agree, even if links stay broken, and let wrong suspicions go on forever.
"""

from functools import reduce
from operator import or_

from conclave.language.election import Election
from conclave.language.formulas.formula import AG, EF, Formula, atom, eventually_always, implies
from conclave.language.properties import LeftOut, temporal, when_quiescent, when_stuck
from conclave.specs.election import (
    CAN_ELECT,
    agreed,
    agreed_on,
    describe_missing_occasion,
    occasion_to_recover,
    provided_faults_stop,
)


@when_quiescent
def agreement(m: Election) -> bool:
    return agreed(m) or not m.can_elect()


@when_stuck
def no_stuck_state(m: Election) -> bool:
    return agreed(m) or not m.can_elect()


@temporal(witness=occasion_to_recover, lacking=describe_missing_occasion)
def recovery(m: Election) -> Formula | LeftOut:
    lasting = [eventually_always(atom(agreed_on, arguments=(i,)) | ~CAN_ELECT) for i in m.Node]
    return provided_faults_stop(m, reduce(or_, lasting))


@temporal
def no_dead_end(m: Election) -> Formula:
    return AG(implies(CAN_ELECT, EF(atom(agreed))))
