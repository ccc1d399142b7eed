"""Times the intake of a class against `unzip`: intake_bench.py GRADER

Each archive has 5 MB in a hundred files. Times include writing to the disk, since a small class
would otherwise stay in the page cache. It needs 15 GB in the folder for temporary files.
"""

import os
import random
import shutil
import subprocess
import sys
import tempfile
import time
import zipfile
from pathlib import Path


def write_archive(path: Path) -> None:
    draw = random.Random(1)
    manifest = "[package]\nname = 'raft'\n[dependencies]\ncontracts = '1'\n"
    with zipfile.ZipFile(path, "w", zipfile.ZIP_DEFLATED) as archive:
        archive.writestr("raft/Cargo.toml", manifest)
        archive.writestr("raft/src/lib.rs", "")
        for log in range(97):
            lines = (f"term {draw.randrange(99)}: appended {line}\n" for line in range(400))
            archive.writestr(f"raft/logs/{log % 10}/{log}.txt", "".join(lines))
        archive.writestr("raft/report.pdf", draw.randbytes(4_850_000))


def timed(command: list[str], output: Path, made: int) -> tuple[float, int]:
    """Seconds and peak megabytes of `command`, which must fill `output` with `made` folders."""
    os.sync()
    start = time.monotonic()
    child = subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    _, _, usage = os.wait4(child.pid, 0)
    os.sync()
    seconds = time.monotonic() - start
    if len(list(output.iterdir())) != made:
        sys.exit(f"{command[0]} did not unpack {made} archives")
    shutil.rmtree(output)
    return seconds, usage.ru_maxrss // 1024


def intake(grader: str, folder: Path, students: int) -> tuple[float, int]:
    download = folder / str(students)
    download.mkdir()
    for student in range(students):
        os.link(folder / "one.zip", download / f"s{student}_{student}_{student}_raft.zip")
    # Canvas's students cannot be exported to Moodle, so the command ends after the intake.
    command = [grader, "class", str(download), "part1", "--export", "moodle"]
    return timed(command, folder / f"{students}-grades/submissions", students)


def main() -> None:
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        write_archive(folder / "one.zip")
        small, _ = intake(sys.argv[1], folder, 300)
        loop = 'cd "$0" && mkdir ../u && for zip in *; do unzip -q "$zip" -d "../u/$zip"; done'
        unzip, _ = timed(["sh", "-c", loop, str(folder / "300")], folder / "u", 300)
        large, memory = intake(sys.argv[1], folder, 3000)
    print(f"300 archives: {small:.1f} s, {small / unzip:.2f} times as long as unzip")
    print(f"3000 archives: {large:.1f} s, {large / small:.1f} times as long, in {memory} MB")


if __name__ == "__main__":
    main()
