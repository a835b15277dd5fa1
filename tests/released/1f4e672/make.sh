#!/bin/bash
# Written by version 0.16.0, which merged the source text of the versions of an upgrade.
set -u
save() { conclave run "versions.py:$3 -> versions.py:$4" n=2 "${@:5}" --property "$2" --threads 1 --save "$1.json"; }
save fault uniqueness Seat TrustedSeat
save dropped answered Asking Polling
save parameter uniqueness Lease Lease lease_in_old=20 lease=5
