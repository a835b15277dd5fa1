#!/usr/bin/env bash
# Wrote everything else in this folder, with Conclave as of commit 2f9d454b installed: cd here, and run it.
set -euo pipefail

# What shipped models import: people copy them, and change the copy.
models=$(python -c "import conclave; print(*conclave.__path__)")/models
grep -rhE '^from conclave\.' --include '*.py' "$models"/ | sort -u > imports.txt
cat >> imports.txt <<'PYTHON'
from conclave.actors.blocking import block_on, call_blocking
from conclave.actors.runtime import Reply, Request, Runtime, running
from conclave.actors.serve import serve
PYTHON


# The checkpoints of all releases are of one model.
cp ../8c3c9ae/{greeting.py,greeting.toml,test_greeting.py} .
conclave check greeting.toml --record
sed -i 's/recovery = ""/recovery = "no node sends again"/' greeting.toml

for engine in pdr induction every-n bdd; do
  conclave run ./greeting.py n=2 crashes=1 --property uniqueness --engine $engine --certificate $engine.smt2
done

checkpoint() {  # KIND WORD...: kill a search as soon as it has saved itself in a checkpoint of this kind
  conclave run ./greeting.py --property uniqueness --exhaustive --checkpoint $1 --checkpoint-every 0 "${@:2}" &
  until grep -qs "kind[^a-z]*$1" $1/manifest.json; do kill -0 $!; done
  kill -9 $!
}
checkpoint memory n=4 crashes=2
checkpoint disk n=3 crashes=2 restarts=2 --memory 100K

conclave run ./greeting.py --property uniqueness --engine every-n --lemmas greeting_proof.py

# Each of these finds a counterexample. hasty_actor.py and hasty_program.py are inputs.
conclave run ./greeting.py n=3 crashes=2 restarts=2 --property uniqueness --save model.json || true
conclave run ./hasty_actor.py n=2 losses=1 --property uniqueness --save actor.json || true
conclave run ./hasty_program.py n=2 losses=1 --property uniqueness --save program.json || true

cat > program.toml <<'SUITE'
model = "hasty_program.py"

[[configuration]]
name = "no fault"
parameters = { n = 2 }
only = ["uniqueness"]
SUITE
conclave check program.toml --record
