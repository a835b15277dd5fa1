"""Makes a counterexample smaller before it is shown: fewer faults first, then fewer steps."""
