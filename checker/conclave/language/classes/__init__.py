"""How a class becomes a model: its declarations are collected, and bound to the values of parameters."""
