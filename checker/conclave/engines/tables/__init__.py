"""Node tables: the steps of a timed model as a lookup, for models whose processes share no variable.

Such a step depends only on the *local state* of one process, which is the values of its variables and its running
timers, and on one *event*: a timer expires, a message arrives, or a fault strikes. So the model's own Python runs once
for each pair, and the table remembers the next local state, the timers that start and stop, and the messages. Nothing
is compiled. A draft with three nodes mostly needs a few hundred entries.

Start with ``tables.py``. ``layout.py`` lists the processes, their variables and their events, and refuses a model with
anything else. ``confinement.py`` executes a method as one process, and notices if it reads or writes a variable of
another. Both raise ``Unfit``, and the caller then does without tables.

The variables of the built-in faults, such as ``alive``, are the *environment*. Every process may read it, as
``suspects`` does, and an entry that has done so counts only for that environment. Only a fault may change it.

The tables know neither the time nor the links: these belong to their user, such as ``refuting/table_runs/``. No proof
trusts them, since the interpreter replays each run. ``tests/engines/tables/`` compares entries with the interpreter.

To admit a further built-in fault, name it in ``layout.py``, and let the users of the tables choose it.
"""
