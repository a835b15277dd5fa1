"""The types of a model's values: their declarations, their finite sets of values, and the views that rules use."""
