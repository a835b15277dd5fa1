"""The former names of parameters, and the keys under which stored files name a variant."""
