"""Compares the processor time of two versions: speed_bench.py OLD NEW [ROW ...]

OLD and NEW are clones of this repository. The row `first` needs clones in which nothing was built,
and leaves what the other rows need. The rows `student`, `other-rust` and `archive` need the release
archive of each in its folder dist/. `other-rust` takes the toolchain of rustup that OTHER_RUST
names, or else `nightly`.

A shared machine changes its speed from minute to minute, so both versions work at the same time.
In the short rows, the faster one goes on until both are done.
"""

import itertools
import os
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from statistics import mean

MAIN_JOB = ["run", "--suite", "part2", "--count", "50", "--failfast", "--seed", "1"]
ROUNDS = 5
# The rows that begin with empty caches, and so are measured once.
FROM_NOTHING = {"first", "tests", "student", "other-rust"}
# A line of the reference Raft, before which the row `edit` adds one.
EDITED = "        self.observe_term(args.term);\n"

# Does a row's work once, and returns its seconds of processor time.
Work = Callable[[], float]


def cpu_s(folder: Path, *command: str | Path, more: dict[str, str] | None = None) -> float:
    """Runs `command`, and returns the processor time of it and its descendants."""
    # Where CI is set, every run is isolated.
    variables = {name: value for name, value in os.environ.items() if name != "CI"}
    variables |= more or {}
    with tempfile.TemporaryFile() as output:
        child = subprocess.Popen(command, cwd=folder, env=variables, stdout=output, stderr=output)
        _, status, usage = os.wait4(child.pid, 0)
        if status != 0:
            output.seek(0)
            sys.exit(f"{command} failed in {folder}:\n{output.read().decode()[-2000:]}")
    return usage.ru_utime + usage.ru_stime


def profile_flags(clone: Path) -> list[str]:
    """Cargo's flags in the clone's README. Up to version 1.3.0, that was `--release`."""
    return ["--release"] if "$ cargo run --release" in (clone / "README.md").read_text() else []


def built_command(clone: Path) -> Path:
    return clone / "target" / ("release" if profile_flags(clone) else "debug") / "grader"


def grader(clone: Path, *words: str) -> Work:
    return lambda: cpu_s(clone, built_command(clone), *words)


def after_edit(clone: Path, scratch: Path) -> Work:
    """A student's package with the reference Raft, in which each call changes one function."""
    command, package = built_command(clone), Path(tempfile.mkdtemp(dir=scratch)) / "mine"
    cpu_s(clone, command, "new", "raft", package, "--toolkit", clone)
    shutil.rmtree(package / "src")
    shutil.copytree(clone / "raft/src", package / "src")
    file = package / "src/vote.rs"
    text, numbers = file.read_text(), itertools.count(time.time_ns())
    if EDITED not in text:
        sys.exit(f"{file} lacks the line that is to be edited")

    def work() -> float:
        line = f"        assert!(args.term != {next(numbers)});\n"
        file.write_text(text.replace(EDITED, line + EDITED))
        return cpu_s(package, command, *MAIN_JOB, "--toolkit", clone)

    return work


def first_command(clone: Path, _: Path) -> Work:
    if (clone / "target").exists():
        sys.exit(f"{clone} has been built in; take a fresh clone, or leave out the row `first`")
    return lambda: cpu_s(clone, "cargo", "run", *profile_flags(clone), "--", *MAIN_JOB)


def from_archive(clone: Path, home: Path, toolchain: str | None = None) -> Work:
    """The main job of a student who has the release archive, and has solved the lab."""
    archives = list(clone.glob("dist/grader-*-linux.tar.gz"))
    if len(archives) != 1:
        sys.exit(f"{clone}/dist must have one release archive; .ci/release makes it")
    more = {"XDG_DATA_HOME": str(home / "data"), "XDG_CACHE_HOME": str(home / "cache")}
    more |= {"RUSTUP_TOOLCHAIN": toolchain} if toolchain else {}
    command, package = home / "grader", home / "mine"
    if not home.exists():
        home.mkdir()
        cpu_s(home, "tar", "xzf", archives[0], "--strip-components=1")
        cpu_s(home, command, "new", "raft", package, more=more)
        shutil.rmtree(package / "src")
        shutil.copytree(clone / "raft/src", package / "src")
    return lambda: cpu_s(package, command, *MAIN_JOB, more=more)


def home_of(clone: Path, scratch: Path, name: str) -> Path:
    return scratch / f"{name}-{abs(hash(clone))}"


def student(clone: Path, scratch: Path) -> Work:
    return from_archive(clone, home_of(clone, scratch, "student"))


def other_rust(clone: Path, scratch: Path) -> Work:
    toolchain = os.environ.get("OTHER_RUST", "nightly")
    return from_archive(clone, home_of(clone, scratch, "other"), toolchain)


def in_language(name: str) -> Callable[[Path, Path], Work]:
    words = ["run", "-S", f"sdk/{name}", "part2", "--count", "5", "--seed", "1"]
    return lambda clone, _: grader(clone, *words)


ROWS: dict[str, Callable[[Path, Path], Work]] = {
    "first": first_command,
    "tests": lambda clone, _: lambda: cpu_s(clone, "cargo", "test", *profile_flags(clone)),
    "student": student,
    "other-rust": other_rust,
    "archive": student,
    "main": lambda clone, _: grader(clone, *MAIN_JOB),
    "isolated": lambda clone, _: grader(clone, *MAIN_JOB, "--isolation", "full"),
    "edit": after_edit,
    "python": in_language("python"),
    "java": in_language("java"),
}


def side_by_side(works: list[Work], rounds: int) -> list[float]:
    """Returns the mean time of each work, after all have been done at least `rounds` times."""
    times: list[list[float]] = [[] for _ in works]

    def repeat(work: Work, own: list[float]) -> None:
        try:
            while min(map(len, times)) < rounds and (rounds > 1 or not own):
                own.append(work())
        except BaseException:
            # The other one would wait for ever.
            own.extend([0.0] * rounds)
            raise

    with ThreadPoolExecutor(len(works)) as pool:
        list(pool.map(repeat, works, times))
    return [mean(own) for own in times]


def main() -> None:
    if len(sys.argv) < 3 or not set(sys.argv[3:]) <= set(ROWS):
        sys.exit(f"usage: speed_bench.py OLD NEW [{' '.join(ROWS)}]")
    clones = [Path(name).resolve() for name in sys.argv[1:3]]
    print(f"{'row':10}{'old, s':>9}{'new, s':>9}{'ratio':>7}")
    with tempfile.TemporaryDirectory() as scratch:
        for row in sys.argv[3:] or ROWS:
            works = [ROWS[row](clone, Path(scratch)) for clone in clones]
            # In the other rows, this round only builds what the later ones find.
            old, new = side_by_side(works, 1)
            if row not in FROM_NOTHING:
                old, new = side_by_side(works, ROUNDS)
            print(f"{row:10}{old:9.2f}{new:9.2f}{new / old:7.2f}", flush=True)


if __name__ == "__main__":
    main()
