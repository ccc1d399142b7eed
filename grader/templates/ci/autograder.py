"""Grades one submission for Classroom 50, whose runner starts this in the student's repository."""

import os
import shutil
import subprocess
import sys
import time
from pathlib import Path

# Seconds for this script. Classroom 50 ends the job after 15 minutes, and then has no result.
TIME = 12 * 60
TOO_SLOW = (
    "error: installing the grader took so long that no time is left to run the tests. "
    "The instructor should use a container image in which the grader is already installed"
)

start = time.monotonic()
here = Path(__file__).resolve().parent
submission = Path.cwd()
result = submission / "result.json"
# No file of the student's may choose the toolchain or configure cargo.
os.chdir(here)


def install_grader() -> Path:
    """Runs the script beside this one, and returns the path of the grader."""
    toolkit = here / "toolkit"
    install = ["bash", "install.sh", str(toolkit), str(submission)]
    try:
        exit_code = subprocess.run(install, check=False, timeout=TIME).returncode
    except subprocess.TimeoutExpired:
        sys.exit(TOO_SLOW)
    if exit_code:
        sys.exit("error: the grader could not be installed. See the output above for the reason")
    return toolkit / "target/release/grader"


# The student may have committed a result, or a link of that name.
result.unlink(missing_ok=True)
grader = shutil.which("grader") or install_grader()
left = int(TIME - (time.monotonic() - start))
if left < 1:
    sys.exit(TOO_SLOW)
command = [grader, "run", "--config", "grader.toml", "--submission", submission]
command += ["--session-time", str(left), "--classroom50", result]
environment = dict(os.environ)
if (here / "course").is_dir():
    # A course in Go brings its tests and their modules, and nothing else is downloaded.
    command += ["--tests", "course"]
    environment.update(GOPROXY=(here / "modules").as_uri(), GONOPROXY="none", GOSUMDB="off")
code = subprocess.run(command, check=False, env=environment).returncode
print(f"the grader exited with code {code}")
# After any code but 0, Classroom 50 discards the result and records an error. That is right only if
# there is no result: the machine or the settings are at fault.
sys.exit(0 if result.exists() else code or 1)
