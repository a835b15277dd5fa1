"""Generated protocols that have shown a bug or caught a mutant, kept as source so that generators can change."""
