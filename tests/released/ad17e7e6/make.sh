#!/usr/bin/env bash
# Records the results in these suites, with Conclave as of commit ad17e7e6 installed: cd here, and run it.
set -euo pipefail

conclave check . --record
