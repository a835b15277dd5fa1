"""Loading models from shipped names or from the user's files, and tracking the source files on which they depend.

Start with ``find_model.py``. It executes only a file in whose source ``model_files.py`` sees a model.
``sibling_modules.py`` isolates the imports of each folder. ``dependencies.py`` tells caches and checkpoints when a
model has changed, and ``corrections.py`` lists the shipped models that changed after a release.
``versions/`` loads a model of a Git revision, and makes one model of several versions.
"""
