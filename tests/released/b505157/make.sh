#!/usr/bin/env bash
# Wrote everything else in this folder, with Conclave as of commit b505157 installed: cd here, and run it.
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

# A model with an external process.
conclave run lease n=2 --property uniqueness --engine pdr --certificate party.smt2

# Runs in ticks. standby.py and client.py are inputs.
save() {  # NAME CLASS WORD...
  conclave run ./standby.py:$2 "${@:3}" --save $1.json || test -f $1.json
}
save stall Standby --property uniqueness
save pause Standby slow_links=0 pauses=1 --property uniqueness
save tie Racing slow_links=0 --property uniqueness
save leader-within Standby slow_links=0 crashes=1 leader_within=200 --property "leader within"
save two-networks TwoNetworks --property uniqueness
save two-stalls Redundant slow_links=2 --property uniqueness
save no-length Mixed slow_links=0 --property uniqueness

suite() {  # NAME MODEL PARAMETERS...: a configuration for each, by the explorer and by the default engine
  echo "model = \"$2\"" > $1.toml
  for parameters in "${@:3}"; do
    for engine in explorer auto; do
      printf '\n[[configuration]]\nname = "%s"\nparameters = { %s }\nengine = "%s"\n' \
        "$engine, $parameters" "$parameters" $engine >> $1.toml
    done
  done
  conclave check $1.toml --record --processes 1 || true
  sed -i 's/= ""/= "by design"/g' $1.toml
  conclave check $1.toml --processes 1
}
suite standby standby.py:Standby "crashes = 1" "slow_links = 0, pauses = 1" \
  "slow_links = 0, crashes = 1, latency = 100, leader_within = 400"
suite racing standby.py:Racing "slow_links = 0, crashes = 1"
suite witnessed standby.py:Witnessed "slow_links = 0, partitions = 1"
suite peeking standby.py:Peeking "slow_links = 0, crashes = 1"
suite client client.py "cuts = 1, crashes = 1"
suite deserted standby.py:Deserted "slow_links = 0"
suite redundant standby.py:Redundant "slow_links = 1"
suite mixed standby.py:Mixed "slow_links = 0"
suite counting standby.py:Counting "slow_links = 1"
suite raft raft-timed "n = 2, slow_links = 0, leader_within = 400"

conclave new team
rm test_team.py
