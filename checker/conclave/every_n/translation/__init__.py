"""From a model's methods to formulas about an unknown number of nodes."""
