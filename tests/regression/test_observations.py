"""Which fields of messages a comparison of two versions ignores."""

import pytest

from conclave import Model, Network, Range, Record
from conclave.regression.comparing.observations import ValueTable


def carrying(**fields):
    class Carrier(Model):
        net = Network(Range(2), carries=Record(is_urgent=bool, **fields))

    return Carrier()


@pytest.mark.parametrize(
    ("old", "new", "unused"),
    [
        ({"a": Range(1)}, {}, {"a"}),
        ({"a": Range(2)}, {}, set()),
        ({"a": int}, {}, set()),
        ({"a": Range(1)}, {"b": Range(1, 2)}, set()),
        ({"a": Range(1), "b": Range(1)}, {"a": Range(1, 2)}, {"b"}),
    ],
)
def test_only_a_further_field_with_one_value_is_ignored(old, new, unused):
    for versions in (old, new), (new, old):
        table = ValueTable.between(*(carrying(**fields) for fields in versions))
        assert table.unused_fields.get("the link from 0 to 1", set()) == unused
