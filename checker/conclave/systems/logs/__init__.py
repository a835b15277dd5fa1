"""Trace validation: checks that the logs of a running system are a run of a model. Start with ``explain.py``.

1. ``files.py`` reads the logs: ``lines.py`` finds the lines with a keyword, ``unwrap.py`` strips their prefixes, and
   ``processes.py``, ``members.py`` and ``addresses.py`` find out who wrote each. ``routine.py`` leaves out repetitions.
2. A format in ``formats/`` turns the lines into *events* (``event.py``), the steps of a model, and into *acts*
   (``acts.py``), such as votes and victories. Events may be inferred; acts are only what a line states for certain.
3. ``rules.py`` checks the protocol's safety rules on the acts. Only a broken rule blames a system with a shipped model.
4. ``search.py`` looks for a run with the events. ``step_matcher.py`` finds the steps that fit one event, and
   ``hidden_steps.py`` adds those that leave no line.
5. ``leaders.py`` and ``elections.py`` make the tables of leaders and of failed elections. They use no guessed
   address, and give bounds for a time that no line shows. ``leader_facts.py`` collects the input of the former.

To add a format, write a module in ``formats/`` that defines ``FORMAT``; ``conclave explain`` finds it by itself. It has
regular expressions for the messages of a system, says which of them are one step of the model, and never deals with
times, prefixes, files or encodings. ``format.py`` lists what it contains, and ``event_parser.py`` has the base classes
of its parser, one of them for Raft. A second module turns the same lines into acts. ``tests/systems/logs/statements/``
lists what the election code of each system can log, and whether that is a step.
"""
