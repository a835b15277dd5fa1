"""Orders the questions of a check, lets the *attempts* take turns with them, and says when the answers are enough.

Start with ``table.py``, which has a row for each earlier question and each attempt, and ``stopping.py``, which has the
rule for the end. ``agenda.py`` watches the user's question, and ``turns.py`` gives turns to the rows that have begun
(``member.py``). ``standing.py`` keeps what they have reported, and ``conclusion.py`` adds that to the result.
The searches themselves are in ``scopes/``, and the workers belong to ``workers/runner.py``.

The clock of the agenda is the work of the questions (``base/work.py``), so that the marks depend neither on the speed
of the machine nor on its cores. For example, the check of a model with stalls has used 1.5 nominal seconds, and so is
no small one. At its next milestone, it waits for the *earlier questions*: "without stalls", "shorter stalls" and "any
stall", one after the other. Each of their milestones grants the random runs 0.3 of the work since the last. The check
waits until that is done, and then the reports from within that work count. An idle core lets a worker run ahead, which
saves the wait, but makes no report count sooner.

With ``--seconds``, the marks may depend on the machine: each report counts when it arrives, an attempt also begins by
the clock, and the question waits only while as many attempts lag as there are cores.

To add an attempt:

1. Write a generator ``search(request, check)`` of ``Report`` (``scopes/report.py``), like ``scopes/until_goal.py``.
   ``check`` takes a changed request to its verdicts. A search that works without it has to ``spend`` its work, and to
   report its progress to the request, which ends its turn. An error of the user's ends the attempt silently, since the
   user's question reports it.
2. Give each verdict the ``StandIn`` that it is about, and list that in ``tests/stand_ins/test_declarations.py``.
3. Add a row to ``table.py``, and one to ``tests/checking/agenda/test_table.py``: a model that needs the attempt.
"""
