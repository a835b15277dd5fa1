#!/usr/bin/env bash
# Wrote the suites, with Conclave as of commit 09ee8583 installed: cd here, and run it.
set -euo pipefail


suite() {  # NAME MODEL LINES...: a configuration for each, by the explorer and by the default engine
  echo "model = \"$2\"" > $1.toml
  local number=0
  for lines in "${@:3}"; do
    number=$((number + 1))
    for engine in explorer auto; do
      printf '\n[[configuration]]\nname = "%s"\nengine = "%s"\n%b\n' "$engine $number" $engine "$lines" >> $1.toml
    done
  done
  conclave check $1.toml --record --processes 1 || true
  sed -i 's/= ""/= "by design"/g' $1.toml
  conclave check $1.toml --processes 1
}

# Growing numbers: with saturated gaps, with a lifted bound, and with a bound that Conclave chooses.
suite gaps outbid.py:Outbid 'parameters = { n = 2 }'
suite lifted outbid.py:Bounded 'parameters = { n = 2 }' 'parameters = { n = 2 }\nbounded = true'
suite chosen outbid.py:Owned 'parameters = { n = 2 }\nonly = ["uniqueness"]' \
  'parameters = { n = 2 }\nonly = ["uniqueness"]\nwider = 4'

# Proofs within the length of a stall, by ticks and by zones.
suite stalls heartbeat.py 'parameters = { n = 2, crashes = 1 }' 'parameters = { n = 2, crashes = 1, latency = 7 }'
