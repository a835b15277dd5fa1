"""How the proved symmetries rename the labels of a quotient graph, and with them the fairness groups."""

from collections import defaultdict
from collections.abc import Collection
from functools import cached_property

import numpy as np

from conclave.engines.liveness.graph.csr import Int32Array, Int64Array
from conclave.engines.liveness.graph.labels import Labels, not_due_code
from conclave.engines.liveness.symmetry.quotient_lasso import NeedsFullGraph
from conclave.engines.search.symmetry.group import Permutation
from conclave.engines.search.symmetry.proof import SymmetryProver
from conclave.engines.search.symmetry.renaming import Renaming, message_types
from conclave.semantics.transitions.expr import Expr, Terms
from conclave.semantics.transitions.system import LabelBlock, Predicate

_Step = tuple[int, int]
"""A label of the system, and the code of the head of its FIFO link if labels tell it, or else 0."""


class LabelSymmetry:
    """Closes the labels of representatives under the symmetries, since some occur only in renamed states.

    split_queues: the cells of the FIFO links whose labels tell the head.
    labels: the closed labels. If they are dense, ``labels.of_transitions`` maps the old numbers to the new ones.
    images: for each proved symmetry, the image of each label, except for those of the steps that are cut off.
    """

    def __init__(self, prover: SymmetryProver, occurring: Labels, split_queues: Collection[int | None]) -> None:
        system = self._system = prover.system
        self._prover = prover
        self._split_queues = split_queues
        self._instance_at = {instance.label: k for k, instance in enumerate(system.instances)}
        self._first_label = {(block.rule, block.arguments): block.first for block in system.blocks}

        steps = [(label, head) for index, label, head, _ in occurring.entries() if index < occurring.steps]
        for offset, head, block in occurring.beyond:  # such a step shares the fairness group of its regular form
            if (first := self._first_label.get((block.rule, block.arguments))) is not None:
                steps.append((first + offset, head))
        images = self._close(steps)

        used, heads = np.array([*images], np.uint32).reshape(-1, 2).T
        self.labels = Labels(system, used, heads if split_queues or occurring.dense else None, occurring.beyond)
        number_of = dict(zip(images, self.labels.of_transitions.tolist(), strict=True))
        self.images = {permutation: np.arange(self.labels.steps) for permutation in prover.proved}
        for k, image in enumerate(self.images.values()):
            image[self.labels.of_transitions] = [number_of[renamed[k]] for renamed in images.values()]

    def of_groups(self, group_of_label: Int32Array, permutation: Permutation) -> Int64Array:
        """Return the image of each group of labels. Raise ``NeedsFullGraph`` if the symmetry tears one apart."""
        groups = group_of_label[: self.labels.steps]
        renamed = groups[self.images[permutation]]
        is_grouped = groups >= 0
        images = np.arange(group_of_label.max(initial=-1) + 1)
        images[groups[is_grouped]] = renamed[is_grouped]
        if (images[groups[is_grouped]] != renamed[is_grouped]).any() or -1 in images:
            raise NeedsFullGraph
        return images

    @cached_property
    def preserves_cut_steps(self) -> bool:
        """Whether a step is cut off exactly if its image is in the renamed state. Such steps count for fairness."""
        if not self.labels.beyond:
            return True
        if any(block.count > 1 for _, _, block in self.labels.beyond):  # the proof does not tell their messages apart
            return False

        terms = self._system.terms
        conditions: defaultdict[int | None, list[Expr]] = defaultdict(list)
        for cut in self._system.cut_off:
            conditions[self._first_label.get((cut.block.rule, cut.block.arguments))].append(cut.condition)
        is_cut = [Predicate("", terms.or_(*conditions[step.label]), (), terms.false) for step in self._system.instances]
        return None not in conditions and all(
            self._prover.maps_to(is_cut[k], is_cut[image], permutation)
            for permutation, proved in self._prover.proved.items()
            for k, image in enumerate(proved.images)
        )

    def _close(self, steps: list[_Step]) -> dict[_Step, list[_Step]]:
        """Return the images under the proved symmetries of these steps, in their order, and then of all images."""
        renamings = [Renaming(Terms(), self._prover.node, permutation) for permutation in self._prover.proved]
        images: dict[_Step, list[_Step]] = {}
        for step in steps:  # grows during the loop
            if step not in images:
                images[step] = [self._image(step, renaming) for renaming in renamings]
                steps.extend(images[step])
        return images

    def _image(self, step: _Step, renaming: Renaming) -> _Step:
        system = self._system
        label, head = step
        source = system.block_of(label)
        image = self._prover.proved[renaming.permutation].images[self._instance_at[source.first]]
        target = system.block_of(system.instances[image].label)

        is_split = source.queue in self._split_queues
        if is_split != (target.queue in self._split_queues):
            raise NeedsFullGraph
        if is_split and head != not_due_code(system):
            return target.first, self._message(source, head, renaming)
        if source.count > 1:
            return target.first + self._message(source, label - source.first, renaming), head
        return target.first, head

    def _message(self, block: LabelBlock, code: int, renaming: Renaming) -> int:
        declared, carried = message_types(self._system, block.first)
        return carried.pack(renaming.value(declared, carried, carried.unpack(code)))
