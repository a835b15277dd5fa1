"""Other versions of a model: those of a Git revision, and one model of a cluster in which several of them run.

``old_tree.py`` unpacks a revision, and loads a model from it. ``git.py`` runs Git.

A *rolling upgrade* is an ordinary model with the name ``OLD -> NEW``, which ``names.py`` loads. So every command and
every engine checks it; no engine knows of versions. ``merging.py`` derives its class from three parts:

* ``Upgrades`` (``language/faults/upgrades.py``) has the version of each node, and the steps that stop and start it.
* The newest version is used as it is.
* Each older one is executed again by ``copying.py``, with a suffix for each method and parameter that a later version
  has, too. ``renaming.py`` finds these names in its source. So a step keeps the helpers of its own version.

``dispatch.py`` writes the few methods that choose by the version of a node. The versions share variables and types by
name (``shared_types.py``), and ``growth.py`` refuses those that differ in more than new kinds of values. ``uses.py``
refuses code whose meaning the mix would change.

The compiler reads the text of each function, so the changed texts live in ``linecache``. Their lines keep their
numbers, and their paths are other spellings of the user's files.
"""
