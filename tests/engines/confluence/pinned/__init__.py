"""Generated protocols that have shown a bug, kept as source so that the generators can change."""
