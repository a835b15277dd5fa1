#!/usr/bin/env bash
# Wrote the files beside the models, with Conclave as of commit 098c56d7 installed: cd here, and run it.
set -euo pipefail


suite() {  # NAME MODEL PARAMETERS...: a configuration for each
  echo "model = \"$2\"" > $1.toml
  for parameters in "${@:3}"; do
    printf '\n[[configuration]]\nparameters = { n = 2, %s }\nonly = ["uniqueness"]\n' "$parameters" >> $1.toml
  done
  conclave check $1.toml --record --processes 1 || true
  sed -i 's/= ""/= "by design"/g' $1.toml
  conclave check $1.toml --processes 1
}

# Each suite has a safe setting, and an unsafe one.
suite instants row.py 'pauses = 1, skew = 0' 'pauses = 1, skew = 501'
suite rates standby.py 'latency = 95, slow_links = 0, drift_rate = "1%"' 'latency = 95, slow_links = 0, drift_rate = "10%"'

conclave run ./row.py n=2 pauses=1 skew=501 --property uniqueness --save instants.json || true
conclave run ./standby.py n=2 latency=95 slow_links=0 drift_rate=10% --property uniqueness --save rates.json || true
conclave run ./standby.py n=2 latency=7 slow_links=0 --property uniqueness --engine induction --certificate zones.smt2

# The configurations of shipped models that were corrected later.
conclave check leases/*.toml --record --processes 1
