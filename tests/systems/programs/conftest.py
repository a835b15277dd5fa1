import pytest

from tests.systems.programs.real_postgres import real_postgres


@pytest.fixture(scope="session")
def postgres():
    with real_postgres() as server:
        yield server
