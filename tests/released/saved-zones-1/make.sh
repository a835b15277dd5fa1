#!/usr/bin/env bash
# Wrote the archive and fields.txt beside the models, with Conclave 0.13.0 installed: cd here, and run it.
set -euo pipefail

python ../saved_zones.py
