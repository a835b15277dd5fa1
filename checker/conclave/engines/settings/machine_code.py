"""Loads the kernels of this package. They are compiled apart from all others, so no other command pays for them."""

from functools import cache

from conclave.base.stopwatch import COMPILATION, activity
from conclave.engines.settings import kernels_automaton, kernels_bounds, kernels_path, kernels_search, kernels_tile
from conclave.semantics.native.kernels.load_kernels import Kernels, load_further_kernels


@cache
@activity(COMPILATION)
def settings_kernels() -> Kernels:
    return load_further_kernels([kernels_bounds, kernels_automaton, kernels_search, kernels_tile, kernels_path])
