"""Models as people first write them, untrimmed. The benchmarks use them beside the shipped ones."""
