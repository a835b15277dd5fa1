"""The transition system of one configuration, and its expressions: what the compiler makes, and engines read."""
