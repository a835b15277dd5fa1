from conclave import Param
from conclave.models.patroni_timed import PatroniTimed


class Mine(PatroniTimed):
    """A subclass with settings of its own."""

    ttl = Param(40)
    retry_timeout = Param(15)
    party_cuts = Param(1)


class Late(Mine):
    overrun = Param(2)
