#!/usr/bin/env python3
"""Usage: check.py TOOLKIT FILE... [-- CARGO-COMMAND...]

Compiles the lines that api.py wrote into the FILEs against the library crates in the folder
TOOLKIT. Prints each line that fails and is not in the breaks.txt beside its file, and each listed
one that compiles. The CARGO-COMMAND provides the crates; the default is `build --release`.

An entry of breaks.txt is a recorded line, or `gone PATH` for all lines that name a removed crate,
module or item. It stands in the folder of the first release that has the item.

    testing/releases/check.py . testing/releases/*/*.rs
"""

import json
import re
import subprocess
import sys
import tempfile
from itertools import filterfalse
from pathlib import Path


def library(files: list[str]) -> Path:
    """Returns a crate's file with a hash in its name. A parallel build may replace the others."""
    return Path(next((file for file in files if file.endswith(".rmeta")), files[0]))


def crates(toolkit: Path, command: list[str]) -> list[str]:
    """Returns rustc's flags for the toolkit's crates and those that they depend on."""
    cargo = ["cargo", *command, "--workspace", "--lib", "--locked", "--message-format=json"]
    said = subprocess.run(cargo, cwd=toolkit, stdout=subprocess.PIPE, check=True).stdout
    built = [one for one in map(json.loads, said.splitlines()) if "filenames" in one]
    # Of two crates with one name, ours counts, or else the later version.
    built.sort(key=lambda one: (one["package_id"].startswith("path+"), one["package_id"]))
    files = {
        one["target"]["name"]: library(one["filenames"])
        for one in built
        if {"lib", "rlib", "proc-macro"} & set(one["target"]["kind"])
    }
    folders = {file.parent for file in files.values()}
    externs = [f"--extern={name}={file}" for name, file in files.items()]
    return externs + [f"-Ldependency={folder}" for folder in folders]


def errors(lines: list[str], flags: list[str]) -> dict[str, str]:
    """Returns the lines that rustc refuses, each with its first error."""
    with tempfile.TemporaryDirectory() as out:
        rustc = ["rustc", "-", "--edition=2024", "--crate-type=lib", "--emit=metadata"]
        rustc += ["--cap-lints=allow", "--error-format=json", f"--out-dir={out}", *flags]
        code = "\n".join(lines)
        ended = subprocess.run(rustc, input=code, capture_output=True, text=True, check=False)
    found = {}
    for error in map(json.loads, ended.stderr.splitlines()):
        for span in error["spans"]:
            while span["expansion"]:
                span = span["expansion"]["span"]
            if span["file_name"] == "<anon>" and error["level"] == "error":
                found.setdefault(lines[span["line_start"] - 1], error["message"])
    if ended.returncode and not found:
        sys.exit(ended.stderr)
    return found


def failing(lines: set[str], flags: list[str]) -> dict[str, str]:
    """Like `errors`, but goes on without those lines, since one error can hide others."""
    found = {}
    while lines - found.keys() and (more := errors(sorted(lines - found.keys()), flags)):
        found |= more
    return found


def listed_breaks(files: list[str]) -> tuple[set[str], list[str]]:
    """Returns the lines in the files' breaks.txt, and the paths that are listed as gone."""
    lists = filter(Path.exists, {Path(file).with_name("breaks.txt") for file in files})
    entries = {line for file in lists for line in file.read_text().splitlines()}
    gone = [line.removeprefix("gone ") for line in entries if line.startswith("gone ")]
    return {line for line in entries if line.startswith("const ")}, gone


def main() -> int:
    words = sys.argv[1:]
    if "--" not in words:
        words += ["--", "build", "--release"]
    (toolkit, *files), command = words[: words.index("--")], words[words.index("--") + 1 :]
    lines = {line for file in files for line in Path(file).read_text().splitlines()}
    listed, gone = listed_breaks(files)
    if gone:
        # The name of a crate alone may be that of a field, too.
        paths = [rf"{path}\b" if "::" in path else f"{path}::" for path in gone]
        names_what_is_gone = re.compile(rf"(?<![:\w])({'|'.join(paths)})")
        lines = set(filterfalse(names_what_is_gone.search, lines))
    listed |= {f"const _: () = {{ use {path}; }};" for path in gone}
    flags = crates(Path(toolkit), command)
    wrong = failing(lines - listed, flags)
    mended = listed - failing(listed, flags).keys()
    wrong |= dict.fromkeys(mended, "it compiles, so remove it from breaks.txt")
    for line, why in sorted(wrong.items()):
        print(f"{line}\n    {why}")
    return 1 if wrong else 0


sys.exit(main())
