#!/usr/bin/env bash
# Wrote the files in this folder, other than room.py, my_lease.py, durations.py and led.*, with Conclave as of commit 2360ba6 installed: cd here, and run it.
set -euo pipefail

# What shipped models import: people copy them, and change the copy.
models=$(python -c "import conclave; print(*conclave.__path__)")/models
grep -rhE '^from conclave\.' --include '*.py' "$models"/ | sort -u > imports.txt


conclave new greeting
cat >> greeting.toml <<'SUITE'

[[configuration]]
name = "all that a configuration may say"
parameters = { n = 2, crashes = 1, losses = 0 }
large = false
never = []
vacuous = []
bounds = {}     # to be counted
chances = {}    # to be found out
SUITE
conclave check greeting.toml --record

for engine in pdr induction every-n; do
  conclave run ./greeting.py n=2 crashes=1 --property uniqueness --engine $engine --certificate $engine.smt2
done
# A fault that the model counts by itself, and a model with a horizon.
conclave run ./room.py n=3 --property uniqueness --engine induction --certificate room.smt2
conclave run ./my_lease.py n=2 --property uniqueness --engine induction --certificate lease.smt2

checkpoint() {  # KIND WORD...: kill a search as soon as it has saved itself in a checkpoint of this kind
  conclave run ./greeting.py --property uniqueness --exhaustive --checkpoint $1 --checkpoint-every 0 "${@:2}" &
  until grep -qs "kind[^a-z]*$1" $1/manifest.json; do kill -0 $!; done
  kill -9 $!
}
checkpoint memory n=4 crashes=2
checkpoint disk n=3 crashes=2 restarts=2 --memory 100K
