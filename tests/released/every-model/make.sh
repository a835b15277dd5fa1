#!/bin/bash
# Writes a saved run and a suite of each shipped model that has none. Version 0.15.0 wrote those that name no later one.
# Add a line for a new model, and never write a file again: each stands for those that users have stored.
set -u

# For a model without a counterexample, the run is of a subclass. A limit on races keeps a long search short.
store() {
    local model=$1 property=$2 table='' word value
    shift 2
    [ -e "$model.json" ] || conclave run "${subclass:-$model}" "$@" --property "$property" --save "$model.json"
    [ -e "$model.toml" ] && return

    for word; do
        value=${word#*=}
        [[ $value =~ ^([0-9]+|true|false)$ ]] || value=\"$value\"
        table+="${table:+, }${word%%=*} = $value"
    done
    printf 'model = "%s"\n\n[[configuration]]\nname = "stored"\nparameters = { %s }\n' "$model" "$table" > "$model.toml"
    [ -z "${races:-}" ] || printf 'races = %s\nonly = ["%s"]\n' "$races" "$property" >> "$model.toml"
    conclave check "$model.toml" --record
    sed -i 's/= ""/= "known"/g' "$model.toml"
}

store plain-bully uniqueness n=2 losses=1
store plain-chang-roberts termination n=2 losses=1
store plain-lamport uniqueness n=2 losses=2
store plain-randomized termination n=2 losses=1
store plain-ring termination n=2 losses=2
store bully uniqueness n=2 losses=1
store bully-timed uniqueness n=2 answer=200
store chang-roberts termination n=2 losses=1
races=4 store chang-roberts-timed uniqueness n=2 answer=20 slow_links=0
store chang-roberts-tolerant uniqueness n=2 partitions=1
store client-go uniqueness n=2 party_cuts=1 lease=11999
store echo termination n=2 crashes=1
store etcd stability n=2 heartbeat_interval=10 election_timeout=59 latency=20
store franklin termination n=3 crashes=1
store garcia-molina uniqueness n=2 wrong_suspicions=1
store hirschberg-sinclair termination n=3 losses=1
store invitation recovery n=3 patient=false
store itai-rodeh termination n=2 numbers=1
store kubernetes uniqueness n=2 lease_duration=4 renew_deadline=3 retry_period=2 party_cuts=1
store lamport uniqueness n=2 losses=2
store lamport-literal uniqueness n=2
store lamport-timed uniqueness n=2 slow_links=1
store latch uniqueness n=2 party_cuts=1 drift=1
store lease uniqueness n=2 drift=1
store lock uniqueness n=2 party_cuts=1 drift=1
store locking-lease uniqueness n=2 drift=1
store patroni uniqueness n=2 hangs=1
store patroni-timed uniqueness n=2 party_cuts=1 demotion=1 overrun=0
store paxos decision n=2
store peterson termination n=3 losses=1
store promotion uniqueness n=3 replication=asynchronous fencing=false partitions=1
store raft uniqueness n=2 quorum=1 partitions=1 early_timeouts=0
store raft-joint progress n=2 entries=1
subclass=raft-log-longest-log-wins store raft-log 'leader completeness' n=3
store raft-members recovery n=3 reads=true removed_stand=true
store raft-timed recovery n=3 slow_links=0 cut_links=leader-follower
subclass=split_votes.py store raft-timeouts 'no split' n=2 width=2
store randomized termination n=2 numbers=1
store randomized-timed uniqueness n=2 partitions=1
store randomized-tolerant uniqueness n=2 wrong_suspicions=1
store read-lease uniqueness lease=9001 longest_stall=9000
store redlock uniqueness n=2 drift=1
store ring termination n=2 crashes=1
races=4 store ring-timed uniqueness n=2 answer=20 slow_links=0
store ring-tolerant uniqueness n=2 partitions=1
store row-lease uniqueness n=2 pauses=1 skew=501
store sentinel recovery n=3
store zookeeper recovery n=3 links=any final_wait=true
