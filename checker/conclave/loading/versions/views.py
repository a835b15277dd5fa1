"""A *view* is the ``self`` of one version's code: an instance of that version's class, on the state of the mix.

It shares the dictionary of the mixed model, and so its variables, links and clocks. Python finds all methods and
constants in the version's own class, which nothing has changed. The view adds only that version's values of the
parameters, and translates the values of the types that a later version has declared anew.
"""

from collections.abc import Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, Any, ClassVar

from conclave.base.errors import ModelFault
from conclave.language.classes.binding import resolved
from conclave.language.classes.model_state import current_state
from conclave.language.data.domains import Domain
from conclave.language.data.expressions import Expression
from conclave.language.data.translation import Translation
from conclave.language.data.values import Slot, to_plain, to_stored, to_view
from conclave.language.faults.upgrades import Upgrades, starts_in_rollout
from conclave.language.network import NetworkView
from conclave.language.params import UNLIMITED

if TYPE_CHECKING:
    from conclave.loading.versions.version import Version

RESTART_BUDGETS = ("crashes", "restarts")
TRANSLATIONS = "__conclave_translations__"
"""In the dictionary of a mixed model: by release, and by variable or by argument of a fault, a ``Translation``."""


class OwnParameters(Mapping[str, Any]):
    """The parameters of a mix under the names that one version has for them.

    To a version, an upgrade is a crash and a restart. So sizes that it computes from these budgets count them, too.
    """

    def __init__(self, values: Mapping[str, Any], names: Mapping[str, str], count: int) -> None:
        self._values = values
        self._names = names
        self._count = count

    def __getitem__(self, name: str) -> Any:
        value = self._values[self._names.get(name, name)]
        if name in RESTART_BUDGETS and value != UNLIMITED:
            return value + starts_in_rollout(self._values, self._count)
        return value

    def __iter__(self) -> Iterator[str]:
        return iter(self._values)

    def __len__(self) -> int:
        return len(self._values)


class _OwnParties(Expression):
    """The processes of the parties whose steps are this version's. The compiler takes an expression as a constant."""

    def __get__(self, view: Any, owner: type) -> Any:
        if view is None:
            return self
        own = (party for name, party in view.declared_parties.items() if type(view.__declarer__(name)) is type(view))
        return tuple(process for party in own for process in resolved(view, party))


class View(Upgrades):
    """``merging.py`` derives a class from this one and that of a version."""

    __declares_nothing__ = True
    __version__: ClassVar[Version]
    __release__: ClassVar[str]
    __names__: ClassVar[Mapping[str, str]]
    """What the mix calls the version's parameters."""
    __mix__: ClassVar[Any]
    __own_parties__ = _OwnParties(lambda _: (), "its parties")

    if not TYPE_CHECKING:  # these take precedence over the entries of the shared dictionary

        @property
        def parameters(self):
            return OwnParameters(vars(self)["parameters"], self.__names__, len(self.__views__))

        @property
        def _resolved(self):
            return vars(self)["_resolved"].setdefault(self.__release__, {})

    def __declarer__(self, name: str) -> Any:
        return self.__as_instance_of__(self.__mix__).__declarer__(name)

    def __translation__(self, key: object) -> Translation | None:
        """Return how the version sees a variable, a message, or the argument of a fault; None if it is as it is."""
        translation: Translation | None = vars(self).get(TRANSLATIONS, {}).get(self.__release__, {}).get(key)
        return translation

    def read_domain(self, declaration: Domain[Any], name: str | None) -> Any:
        if name is None or name not in vars(self).get("variables", ()):
            return super().read_domain(declaration, name)
        slot = Slot(current_state(self), name)
        translation = self.__translation__(name)
        if name in self.networks:
            mix = self.__as_instance_of__(self.__mix__)
            return NetworkView(mix, name, slot) if translation is None else _SeenNetwork(mix, name, slot, translation)
        if translation is None:
            return super().read_domain(declaration, name)
        slot = _SeenSlot(slot, translation)
        return to_view(translation.seen, slot.read(), slot)

    def assign(self, name: str, value: Any) -> None:
        translation = self.__translation__(name)
        if translation is None or name in self.networks:
            super().assign(name, value)
        else:
            current_state(self)[name] = translation.to_shared(to_stored(translation.seen, value))


class _SeenSlot(Slot):
    __slots__ = ("_translation",)

    def __init__(self, shared: Slot, translation: Translation) -> None:
        super().__init__(shared.variables, shared.name)
        self._translation = translation

    def read(self) -> Any:
        return self._translation.to_seen(super().read())

    def write(self, plain: Any) -> None:
        super().write(self._translation.to_shared(plain))


class _SeenNetwork(NetworkView):
    def __init__(self, mix: Any, name: str, slot: Slot, translation: Translation) -> None:
        super().__init__(mix, name, slot)
        self._translation = translation

    def send(self, source: Any, target: Any, message: Any) -> None:
        translation = self._translation
        plain = translation.to_shared(to_plain(translation.seen, message))
        super().send(source, target, to_view(translation.shared, plain))

    def between(self, source: Any, target: Any) -> Iterable[Any]:
        raise ModelFault("between cannot list messages whose type differs between the versions")
