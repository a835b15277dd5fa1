"""From the Python of a model to the core language, which the compiler and the proofs for every n read."""
