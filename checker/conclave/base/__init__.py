"""What all other layers stand on: errors, deadlines, worker processes and files. It knows nothing of models.

Start with ``errors.py`` and ``deadline.py``, which are used everywhere.

* Everything can be stopped. Long loops call ``check_deadlines``. What cannot be interrupted works in a process of its
  own (``worker.py``), or, if it soon ends by itself, in a thread that is left behind (``waiting.py``).
* ``interrupts.py`` delivers a signal again if Python or a library has dropped the exception of its handler.
* ``extras.py`` keeps hints and explanations from costing a verdict, by a bug or by their time.
* ``work.py`` counts work, so that each of the ``budgets.py`` ends at the same point on every machine.
* A fork waits for the other threads: their tasks start in ``waiting.py``, and a ``Worker`` forks only when none is
  left. CaDiCaL, cvc5 and LLVM's optimizers run in a ``FreshWorker``, a new interpreter without the memory of a search.
  Only the optimizer of the kernels outlives the command, to fill the cache. Nothing outlives a call of the API.
* ``scheduler.py`` shares the cores among tasks of unknown length, ``worker_pool.py`` and ``shared_work.py`` among the
  items of a list, and ``ray_cluster.py`` runs work on other machines, or with ``local_ray.py`` on this one.
  ``ray_streams.py`` does so in the background.
* ``coroutine.py`` stands in for a worker if nothing may be forked. ``process_memory.py`` measures what processes use.
* Files are replaced in one step (``replace_file.py``), and an output replaces only its own kind (``outputs.py``).
  ``checksum.py`` tells whether a user has edited one. ``commands.py`` writes each command that users may paste.
* A result is cached under a digest of everything that it depends on (``cache.py``).
* ``exact.py`` computes with times without rounding, and ``open_time.py`` with times that have a range of values.
  ``form_text.py`` writes such times as sums.
* ``text.py`` keeps the parts of a sentence, so that it can be worded for each reader.
* ``masking.py`` takes secrets out of the text that comes from real code; ``secret_parts.py`` finds them in a value.
* ``syntax.py`` reads the syntax trees of source files, and ``tracing.py`` records the lines that code executes.
* Python versions differ in few places. Only ``annotations.py`` reads annotations and signatures, ``lazy_imports.py``
  reads the globals of the user's modules, and ``language/classes/bytecode.py`` reads bytecode.
"""

import sys

if sys.platform == "win32":  # before importing any module that Windows lacks
    print("conclave: Windows is not supported: run Conclave in WSL (wsl --install)", file=sys.stderr)
    raise SystemExit(2)
