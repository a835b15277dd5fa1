"""Proofs with binary decision diagrams: reachable states and ranking functions, which Z3 confirms."""
