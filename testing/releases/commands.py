#!/usr/bin/env python3
"""Usage: commands.py GRADER

Prints the command line that GRADER's help describes, one line for each argument of each command:
the command, the argument, and then its other names, its variable and the values that it takes.
"""

import re
import subprocess
import sys

ARGUMENT = re.compile(r"(?m)^  (?:(-\w), |    )?(--[\w-]+|[<\[][A-Z]\S*)(.*)\n((?: {10}.*\n|\n)*)")


def help_of(*command):
    return subprocess.check_output([sys.argv[1], *command, "--help"], text=True)


def arguments(text):
    position = 0
    for short, name, value, about in ARGUMENT.findall(text):
        if not name.startswith("--"):
            position += 1
            name = f"#{position}"
        words = [name, short, "VALUE" if value else ""]
        words += re.findall(r"\[env: (\w+)", about)
        for aliases in re.findall(r"\[alias(?:es)?: (.*)\]", about):
            words += aliases.split(", ")
        values = re.findall(r"(?m)^ {10}- ([\w-]+)", about)
        for choice in re.findall(r"<(\S+\|\S+)>", value):
            values += choice.split("|")
        yield " ".join(filter(None, words + [f"={value}" for value in values]))


top = help_of()
for line in arguments(top):
    print("grader", line)
for command in re.findall(r"(?m)^  ([a-z]+)  ", top.split("\nOptions:")[0]):
    if command != "help":
        for line in arguments(help_of(command).split("\nGlobal options:")[0]):
            print(command, line)
