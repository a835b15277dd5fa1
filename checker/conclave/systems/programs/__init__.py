"""Unmodified programs as actors: a virtual machine below a private copy of the standard library.

``program.py`` is the user's interface. ``conclave run examples/redis_lock.py n=2 pauses=1`` goes this way:

1. ``build.py`` makes a model class of the ``Program``. Its rules (``actors/model.py``, ``links.py``,
   ``model.py``) are the environment: links, time and faults. The state of a process is one number in that model, and a
   rule *looks up* what the process does with an event. The core reaches all this through ``subject.py``.
2. ``process.py`` turns an event into a step: it wakes a thread, runs all threads until they wait, and collects the
   packets that leave. The threads run the real standard library and the real redis-py, which ``loading/`` imports on
   top of the virtual clock, sockets and files of ``machine/``. Redis and the other stores are parties (``servers/``),
   and ``drivers/`` replaces the compiled client library of PostgreSQL. ``runtime/`` has the other jobs of a process.
3. ``checking.py`` forks **live runs** (``live/``). They keep each process alive and read no state, put each fault at
   each place, and draw random runs. They find most violations, but prove nothing.
4. Meanwhile the explorer **searches**, as for any model. For a step that is not yet in the tables, the machine code
   calls back (``actors/tables.py``), and ``behavior.py`` brings a process into the state by repeating its history, and
   takes the step once for each choice. ``identity/`` digests the state after it, so that the search recognizes it.
5. A program may show a new need at any time, such as a finer tick. ``world.py`` notes it and raises ``Retuned``, and
   the run or the search begins again.
6. A live run that violates a property is shrunk, and repeated on new processes. ``timeline/`` tells a counterexample in
   the program's own lines, and ``remarks.py`` adds the notes about the program to a result.
7. Before "holds", ``actors/audit.py`` tests for hidden state, and ``actors/timelock.py`` that polling does not keep
   time from passing. If a program needs the exact time, the search has a last tick. ``horizon.py`` moves that beyond
   the durations that the program compares with, or withholds "holds". ``cutoffs.py`` names the limits of a ◐.

A class with ``leader_within`` gets the rules of ``leaderless.py``, which count the ticks without a leader.
``directory.py`` is the party that holds a shared directory, and ``collector.py`` runs the finalizers of garbage.

``departures.py`` lists all that the machine replaces or simplifies, and says which of that is a limit.
``tests/systems/programs/comparisons/`` holds the machine against real processes and servers; a new stand-in gets a
template there.
"""
