"""How Ray is started for ``--cluster local``. No test here starts a process or opens a socket."""

import os
import re
import sys
import tomllib
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import MagicMock

import pytest

from conclave.base.errors import UsageError
from conclave.base.ray_cluster import ray_connection


@pytest.fixture
def fake_ray(monkeypatch):
    ray = MagicMock(is_initialized=lambda: False, __version__="2.61.0")
    ray.constants = SimpleNamespace(ENABLE_RAY_CLUSTER=True)
    ray.Node = SimpleNamespace(start_api_server=lambda: "dashboard")
    modules = {"": ray, "._private.node": ray, "._private.worker": ray, "._private.ray_constants": ray.constants}
    for name, module in modules.items():
        monkeypatch.setitem(sys.modules, f"ray{name}", module)
    return ray


@pytest.mark.parametrize("address", ["local", "auto"])
def test_the_settings_hold_for_the_start_alone(address, fake_ray, monkeypatch):
    variables = ("RAY_ENABLE_WINDOWS_OR_OSX_CLUSTER", "RAY_USAGE_STATS_ENABLED")
    for name in variables:
        monkeypatch.setenv(name, "1")
    monkeypatch.setenv("RAY_ADDRESS", "local")
    seen = []

    def look(**_):
        seen.append(
            (fake_ray.constants.ENABLE_RAY_CLUSTER, fake_ray.Node.start_api_server(), *map(os.getenv, variables))
        )

    fake_ray.init = look
    with ray_connection(address):
        look()
    assert seen == [(False, None, "0", "0"), (True, "dashboard", "1", "1")]


@pytest.mark.parametrize("part", ["constants", "Node"])
def test_a_ray_that_cannot_be_kept_here_is_not_started(part, fake_ray):
    vars(getattr(fake_ray, part)).clear()
    with pytest.raises(UsageError, match="cannot keep this version of Ray"), ray_connection("local"):
        pass
    fake_ray.init.assert_not_called()


@pytest.mark.parametrize("version", ["2.60.1", "2.62.0", "2.610.0", "3.0.0.dev0"])
def test_an_unknown_version_of_ray_is_not_started(version, fake_ray):
    fake_ray.__version__ = version
    with pytest.raises(UsageError, match=r"pip install 'ray==2\.61\.\*'"), ray_connection("local"):
        pass
    fake_ray.init.assert_not_called()


def test_the_extra_installs_the_version_that_a_refusal_asks_for(fake_ray):
    project = tomllib.loads((Path(__file__).parents[2] / "pyproject.toml").read_text())["project"]
    (requirement,) = project["optional-dependencies"]["cluster"]
    fake_ray.__version__ = "1.0.0"
    with pytest.raises(UsageError, match=re.escape(f"'{requirement}'")), ray_connection("local"):
        pass


@pytest.mark.middle
def test_the_code_of_ray_heeds_the_settings(monkeypatch):
    ray = pytest.importorskip("ray", minversion="2.61")
    from ray._private import node, services
    from ray._private.resource_and_label_spec import ResourceAndLabelSpec

    outside = MagicMock()
    monkeypatch.setattr(services, "node_ip_address_from_perspective", outside.address)
    monkeypatch.setattr(services, "start_api_server", outside.dashboard)
    monkeypatch.setattr(
        "ray._private.accelerators.TPUAcceleratorManager.get_current_node_num_accelerators", outside.tpu
    )
    addresses = []

    def init(resources=None, **_):
        addresses.append(services.get_node_ip_address())
        node.Node.start_api_server(MagicMock(), include_dashboard=False, raise_on_failure=False)
        ResourceAndLabelSpec._get_current_node_accelerator(0, resources or {})

    monkeypatch.setattr(ray, "init", init)
    monkeypatch.setattr(ray, "shutdown", lambda: None)
    monkeypatch.setattr(ray, "is_initialized", lambda: False)
    with ray_connection("local"):
        assert addresses in (["127.0.0.1"], ["::1"])
    assert not outside.mock_calls


def test_no_test_starts_ray_in_another_way():
    files = Path(__file__).parents[1].rglob("*.py")
    assert not [file for file in files if re.search(rb"ray\.(init\(|cluster_utils)", file.read_bytes())]
