"""What the author of a model is told, and at which place: mistakes and warnings."""
