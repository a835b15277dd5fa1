"""The mix-ins that add faults to a model, and the budgets that limit them."""
