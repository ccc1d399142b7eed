#!/usr/bin/env python3
"""Usage: notices.py TARGET

Prints the licence notices of the crates and files in the command for TARGET, in its judge and
among its compiled crates.
"""

import json
import subprocess
import sys
from collections import defaultdict
from pathlib import Path

NOTICES = ("LICENSE", "LICENCE", "COPYING", "COPYRIGHT", "NOTICE", "UNLICENSE")
OTHERS = {
    "uPlot (MIT)": Path("reports/assets/vendor/uplot/LICENSE"),
    # Rust brings musl without its notice.
    "musl (MIT)": Path("/usr/share/doc/musl/copyright"),
}


def cargo(words: str) -> str:
    return subprocess.check_output(["cargo", *words.split(), "--locked"], text=True)


def texts_in(folder: Path) -> list[str]:
    """Returns the notices at the top of a crate's folder, and in folders named like them."""
    tops = [path for path in folder.iterdir() if path.name.upper().startswith(NOTICES)]
    files = sorted(file for top in tops for file in [top, *top.glob("*")] if file.is_file())
    return [file.read_text(errors="replace") for file in files]


def main(target: str) -> None:
    tree = "tree -p grader -p harness -p submission-deps -e normal --prefix none"
    linked = {" ".join(line.split()[:2]) for line in cargo(f"{tree} --target {target}").split("\n")}
    metadata = json.loads(cargo(f"metadata --format-version 1 --filter-platform {target}"))
    users: dict[str, list[str]] = defaultdict(list)
    for crate in metadata["packages"]:
        name, licence = f"{crate['name']} v{crate['version']}", crate["license"]
        if crate["source"] is None or name not in linked:
            continue
        texts = texts_in(Path(crate["manifest_path"]).parent)
        if not texts and "Apache-2.0" not in licence:
            sys.exit(f"error: {name} comes without the text of its licence, {licence}")
        # The Apache licence has the same text for every holder.
        for text in texts or [Path("LICENSE-APACHE").read_text()]:
            users[text.strip()].append(f"{name} ({licence})")
    for name, file in OTHERS.items():
        if not file.is_file():
            sys.exit(f"error: {file} is missing; install the package that has {name}")
        users[file.read_text().strip()].append(name)
    for text, names in users.items():
        print("=" * 80, *names, "=" * 80, text, "", sep="\n")


if __name__ == "__main__":
    main(sys.argv[1])
