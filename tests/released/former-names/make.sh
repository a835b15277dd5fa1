#!/bin/bash
# Written by version 0.14.0, in which party_cuts had the further names cuts and outages.
set -u
sed '1,/^"""$/d; /^from __future__/,$!d' "$(python -c 'import conclave.models.kubernetes as m; print(m.__file__)')" > copied.py
conclave check . --record
conclave run clients.py:Logged n=2 cuts=1 --property uniqueness --save logged.json
conclave run clients.py:Own n=2 cuts=1 outages=1 --property uniqueness --save own.json
conclave run clients.py:Logged n=1 cuts=1 party_cuts=1 --property uniqueness --engine induction --certificate logged.cert
conclave run kubernetes n=2 outages=1 --property uniqueness --engine induction --certificate kubernetes.cert
conclave run copied.py n=2 outages=1 --property uniqueness --engine induction --certificate copied.cert

conclave run clients.py:Logged n=4 cuts=2 crashes=1 --property 'no model error' --engine explorer \
    --checkpoint logged --checkpoint-every 0 &
until grep -qs "kind[^a-z]*memory" logged/manifest.json; do kill -0 $! || exit; done
kill -9 $!
