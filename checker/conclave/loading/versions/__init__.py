"""Other versions of a model: those of a Git revision, and one model of a cluster in which several of them run.

``old_tree.py`` unpacks a revision, and loads a model from it. ``git.py`` runs Git.

A *rolling upgrade* is an ordinary model with the name ``OLD -> NEW``, which ``names.py`` loads. So every command
checks it, with any engine but ``every-n``. Each version is loaded as it is alone, and nothing edits it.

* ``merging.py`` derives the class of this *mix*. ``Upgrades`` (``language/faults/upgrades.py``) gives it the version of
  each node, and the steps that stop and start a node. Its rules and hooks (``language/faults/upgrade_steps.py``) look
  at the version of their process, and call that version's own function.
* That function gets a *view* as its ``self`` (``views.py``): an instance of its own class, on the shared state. The
  compiler looks members up in the same class (``semantics/compiler/versions.py``).
* ``mix.py`` binds the mix. Variables are shared by name, and have the type of the newest version. ``seen_types.py``
  derives the types by which an earlier one sees them, or refuses.
* The mix runs only one version of the environment, and of a rule without a node. ``sameness.py`` requires that these
  mean the same in all.
* ``dropping.py`` finds the messages that a version can never take.
* ``audit.py`` compares a sample of the steps that the interpreter takes with those of each class alone.
"""
