"""Parties that programs reach over the virtual network, such as Redis."""
