"""Translation validation: the formulas are compared with the model, for one number of nodes at a time."""
