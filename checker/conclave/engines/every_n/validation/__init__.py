"""Translation validation: the formulas are compared with the compiled model, for one number of nodes at a time.

A bug in the translation could prove a false property, so each translation is checked rather than trusted (Pnueli,
Siegel and Singerman, TACAS 1998). The check covers only the sizes that ``sizes.py`` chooses. Start with
``validator.py``, which combines two methods:

* Z3 covers all well-typed states of an instance (``refinement.py``). ``compiled_instance.py`` has the model's side.
  ``grounding.py`` expands the formulas, and ``abstraction.py`` interprets their functions in its cells.
* The interpreter tests sampled states and their steps (``sampled.py``, ``coded_steps.py``). ``formula_code.py``
  compiles the formulas to Python, and ``instances.py`` converts the states.

The comparison shows three things, in reachable and unreachable states alike:

* The formulas have every initial state and every step of the model.
* If the formula of a property is true in a state, so is the property.
* In a proof of termination, the formulas let a run end in every state in which the model does.

The sizes are n up to 3, an n on each side of every constant that the model uses with n, and the smallest n with which
each branch can run: ``if i >= 7`` adds n=8. A step that is too hard for Z3 is tested on sampled states, with one for
each branch, and a note names it. The verdict is unknown if the formulas differ from the model, or if a branch is
entered only in instances too large to check, as after ``if self.n > 100_000``.
"""
