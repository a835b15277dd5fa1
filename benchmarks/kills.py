"""A checkpointed search killed at random moments, again and again: ``python -m benchmarks.kills [--kills 20] ...``.

The command is rerun until it has been killed the given number of times, and may then finish. Its statistics and
verdicts must equal those of an uninterrupted search in memory; otherwise the exit status is 1. The number of states
that each rule discovered is not compared, since it depends on the order of expansion.
"""

import argparse
import json
import random
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import Any

MODEL = ["chang-roberts", "n=13", "identities=" + ",".join(str(3 * i % 13 + 1) for i in range(13))]
PROPERTIES = ["uniqueness", "no stuck state"]


def command(memory: str, *options: str) -> list[str]:
    """Return the command to run and kill."""
    selection = [argument for name in PROPERTIES for argument in ("--property", name)]
    return [
        sys.executable,
        "-m",
        "conclave.command.main",
        "run",
        *MODEL,
        "--memory",
        memory,
        "--json",
        *selection,
        *options,
    ]


def outcome(text: str) -> dict[str, Any]:
    """Return the part of a JSON report that kills must not change."""
    report = json.loads(text)
    sizes = {key: report[key] for key in ("states", "transitions", "depth", "terminal", "quiescent", "complete")}
    rules = {name: (counts["enabled"], counts["taken"]) for name, counts in report["rules"].items()}
    return sizes | {
        "rules": rules,
        "verdicts": {name: verdict["verdict"] for name, verdict in report["properties"].items()},
    }


def run_with_kills(arguments: list[str], kills: int, max_delay: float, rng: random.Random) -> tuple[str, int]:
    """Rerun a command until it finishes, killing it up to ``kills`` times. Return its output and the kill count."""
    kill_count = 0
    while True:
        process = subprocess.Popen(arguments, stdout=subprocess.PIPE, text=True)
        try:
            out, _ = process.communicate(timeout=rng.uniform(0, max_delay) if kill_count < kills else None)
        except subprocess.TimeoutExpired:
            process.kill()
            process.communicate()
            kill_count += 1
            continue
        return out, kill_count


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m benchmarks.kills", description=__doc__.split("\n")[0])
    parser.add_argument("--kills", type=int, default=20, help="how often it is killed (20)")
    parser.add_argument("--memory", default="6M", help="of the search; with 64M it stays in memory (6M)")
    parser.add_argument("--seed", type=int, default=0, help="of the moments (0)")
    args = parser.parse_args()
    rng = random.Random(args.seed)
    started = time.perf_counter()
    expected = outcome(subprocess.run(command("1G"), stdout=subprocess.PIPE, text=True, check=True).stdout)
    full_time = time.perf_counter() - started
    total_kills = 0
    rounds = 0
    while total_kills < args.kills:
        rounds += 1
        with tempfile.TemporaryDirectory() as directory:
            checkpoint = str(Path(directory) / "kept")
            arguments = command(args.memory, "--checkpoint", checkpoint, "--checkpoint-every", "0.1")
            text, times = run_with_kills(arguments, args.kills - total_kills, 2 * full_time, rng)
        total_kills += times
        actual = outcome(text)
        scope = json.loads(text)["properties"][PROPERTIES[0]]["scope"]
        print(f"killed {times} times: {'the same' if actual == expected else 'DIFFERENT'} ({scope})", flush=True)
        if actual != expected:
            print(f"wanted {expected}\nfound  {actual}")
            return 1
    print(f"{total_kills} kills in {rounds} searches, memory {args.memory}: the same outcome each time")
    return 0


if __name__ == "__main__":
    sys.exit(main())
