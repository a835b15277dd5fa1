"""Translation validation: the formulas are compared with the compiled model, for one number of nodes at a time.

A bug in the translation could prove a false property, so each translation is checked rather than trusted (Pnueli,
Siegel and Singerman, TACAS 1998). The check covers only the sizes that ``sizes.py`` chooses. Start with
``validator.py``, which combines two methods:

* Z3 covers all well-typed states of an instance (``refinement.py``). ``compiled_instance.py`` has the model's side.
  ``grounding.py`` expands the formulas, and ``abstraction.py`` interprets their functions in its cells.
* The interpreter tests sampled states and their steps (``sampled.py``, ``coded_steps.py``). ``formula_code.py``
  compiles the formulas to Python, and ``instances.py`` converts the states.
"""
