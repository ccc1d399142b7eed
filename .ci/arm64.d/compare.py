"""Compares the runs in two folders that `grade` has written: those of x86-64 and of ARM64."""

import json
import sys
from pathlib import Path
from typing import Any

Runs = dict[tuple[str, int], dict[str, Any]]

# The kind of failure of each faulty submission. The others must pass.
FAULTS = {"overflows": "stack-overflow", "loops": "endless-loop"}
# Seeds of labs in Go give other runs on each processor (docs/go-reference.md).
MAY_DIFFER = {"go"}


def read(part: Path) -> Runs:
    """The runs of a shard's file, by test and seed."""
    lines = map(json.loads, part.read_text().splitlines())
    runs = [line["run"] for line in lines if "run" in line]
    return {(run["test"], run["seed"]): run for run in runs}


def trace_hash(run: dict[str, Any]) -> str:
    return (run.get("record") or {}).get("trace_hash", "")


def is_right(name: str, run: dict[str, Any]) -> bool:
    """Whether `run` has the verdict that the submission `name` deserves, with a fault's place."""
    failure = run.get("failure")
    if name not in FAULTS:
        return failure is None and trace_hash(run) != ""
    return bool(failure and failure["kind"] == FAULTS[name] and "src/lib.rs" in str(failure))


def compare(name: str, ours: Runs, theirs: Runs) -> bool:
    """Prints a line on the submission `name`, and returns whether all is as it should be."""
    if not ours or ours.keys() != theirs.keys():
        print(f"{name}: the processors made no runs, or not the same ones")
        return False
    right = [key for key in ours if is_right(name, ours[key]) and is_right(name, theirs[key])]
    same = [key for key in ours if trace_hash(ours[key]) == trace_hash(theirs[key])]
    hashes = "" if name in FAULTS else f", {len(same)} with the trace hash of x86-64"
    print(f"{name}: {len(right)} of {len(ours)} runs with the right verdict{hashes}")
    return len(right) == len(ours) and (len(same) == len(ours) or name in MAY_DIFFER)


def main() -> None:
    ours, theirs = map(Path, sys.argv[1:])
    parts = sorted(ours.glob("*.jsonl"))
    fine = [compare(part.stem, read(part), read(theirs / part.name)) for part in parts]
    if not fine or not all(fine):
        sys.exit(f"error: runs are wrong or differ; they are in {ours} and {theirs}")


main()
