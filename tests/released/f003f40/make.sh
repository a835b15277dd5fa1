#!/bin/bash
# Written by version 0.14.0, before the correction of patroni-timed.
set -u
conclave check . --record --processes 1
sed -i 's/= ""/= "known"/g' ./*.toml

save() { conclave run "${@:3}" --property "$2" --save "$1.json"; }
save killed uniqueness patroni-timed n=2 kills=1
save cut uniqueness patroni-timed n=2 party_cuts=1 ttl=32 retry_timeout=11
save overrun uniqueness patroni-timed n=2 party_cuts=1 demotion=60 watchdog=required overrun=3
save hung uniqueness patroni-timed n=2 hangs=1 watchdog=automatic
save paused uniqueness patroni-timed n=2 pauses=1
save drift uniqueness patroni-timed n=2 party_cuts=1 drift_rate=2%
save slow 'leader within' patroni-timed n=2 crashes=1 leader_within=45
save lasso recovery patroni-timed n=2 kills=1
save mistake uniqueness patroni-timed-watchdog-disabled-early
save mine uniqueness mine.py:Mine n=2
save late uniqueness mine.py:Late n=2
