"""Grades one submission for Classroom 50, whose runner starts this in the student's repository."""

import os
import shutil
import subprocess
import sys
import time
from pathlib import Path

# Seconds for this script. Classroom 50 ends the job after 15 minutes, and then has no result.
TIME = 12 * 60
RUST = "{{ rust_version }}"

start = time.monotonic()
here = Path(__file__).resolve().parent
submission = Path.cwd()
result = submission / "result.json"
# No file of the student's may choose the toolchain or configure cargo.
os.chdir(here)


def build_grader() -> Path:
    """Builds the grader from the sources beside this script, and returns its path."""
    if shutil.which("rustup"):
        parts = ["--profile", "minimal", "--component", "clippy", "--component", "rustfmt"]
        subprocess.run(["rustup", "toolchain", "install", RUST, *parts], check=True)
        os.environ["RUSTUP_TOOLCHAIN"] = RUST
    toolkit = here / "toolkit"
    toolkit.mkdir(exist_ok=True)
    subprocess.run(["tar", "xzf", "toolkit.tar.gz", "-C", toolkit], check=True)
    subprocess.run(["bash", toolkit / "grader/build/all.sh", "{{ part }}"], check=True)
    return toolkit / "target/release/grader"


# The student may have committed a result, or a link of that name.
result.unlink(missing_ok=True)
grader = shutil.which("grader") or build_grader()
left = int(TIME - (time.monotonic() - start))
if left < 1:
    sys.exit("error: no time is left after building the grader; use an image that has it")
command = [grader, "run", "--config", "grader.toml", "--submission", submission]
command += ["--session-time", str(left), "--classroom50", result]
code = subprocess.run(command, check=False).returncode
print(f"the grader ended with code {code}")
# After any code but 0, Classroom 50 discards the result and records an error. That is right only if
# there is no result: the machine or the settings are at fault.
sys.exit(0 if result.exists() else code or 1)
