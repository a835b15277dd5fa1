#!/bin/sh
# With Conclave 0.7.0, whose proofs with links as sets keep a bound on the length of a link.
conclave run bounded.py --bounded --engine bdd --property prompt --certificate bounded.smt2
