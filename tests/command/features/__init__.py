"""Every command with every feature of the language."""

import pytest

pytest.register_assert_rewrite("tests.command.features.commands")
