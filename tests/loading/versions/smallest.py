"""The smallest election, to which a test adds the members of each version."""

HEAD = """
from dataclasses import dataclass
from enum import Enum
from typing import NamedTuple
from conclave import *
{top}

class Base(Election):
    claims = ("uniqueness",)
    n = Param(2)
    leads = Map(Election.Node, bool)

    def is_leader(self, i):
        return self.leads[i]

    def forget(self, i):
        self.leads[i] = False
"""


def model(top, body):
    return HEAD.format(top=top) + body
