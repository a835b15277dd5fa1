import sys

import pytest

from tests.systems.programs.comparisons.scripts import new_bench


@pytest.fixture(scope="session")
def bench(tmp_path_factory):
    if sys.platform != "linux":
        pytest.skip("the virtual machine follows Linux")
    with new_bench(tmp_path_factory.mktemp("scripts")) as both:
        yield both
