"""The five classic algorithms as textbooks tell them. Each file stands alone, and is the one to read and to copy.

The model of the same file name in the folder above derives from it, and adds options, bounds and proofs. Certificates
name an enum by its file, so the two file names must stay equal.
"""
