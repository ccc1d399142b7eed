"""Makes gdb follow a run of `grader replay --debug`.

gdb attaches to the process from which servers are forked, and keeps each fork as an inferior. Only
one of them runs at a time. None ends before the run does, since each end would stop gdb.
"""

import os
import re
import sys

import gdb

#: The folder through which the run and gdb meet; this file is in it.
FOLDER = os.environ["LAB_HARNESS_DEBUGGER"]
#: The name of the submission's crate.
CRATE = os.environ["LAB_CRATE"]

SETTINGS = (
    "set detach-on-fork off",
    "set schedule-multiple on",
    "set print inferior-events off",
    "set print thread-events off",
    "set confirm off",
    "set pagination off",
    # The system's libraries would be read again for each server.
    "set auto-solib-add off",
    "handle SIGPIPE nostop noprint pass",
    "skip -gfile /rustc/*/library/*/src/*.rs",
    "skip -rfunction ^<?(core|alloc|std|labrt|labapi|labrpc)::",
)


def quietly(command: str) -> str:
    return gdb.execute(command, to_string=True)


def read(address: int, size: int) -> bytes:
    return bytes(gdb.selected_inferior().read_memory(address, size))


def number_at(address: int) -> int:
    return int.from_bytes(read(address, 8), sys.byteorder)


def address_of(symbol: str) -> int:
    """Return the address of one of labrt's symbols, which is the same in all forks."""
    return int(re.findall("0x[0-9a-f]+", quietly(f"with language c -- output/x &{symbol}"))[0], 16)


def thread() -> str:
    """Return the name of the lab thread that runs, such as `server 2/ticker`."""
    return read(THREAD, 96).split(b"\0")[0].decode(errors="replace")


def seconds() -> float:
    clock = number_at(CLOCK)
    return number_at(clock) / 1e9 if clock else 0.0


class Server(gdb.Function):
    """$server() is the number of the server whose code runs, or -1."""

    def invoke(self) -> int:
        found = re.match(r"server (\d+)", thread())
        return int(found[1]) if found else -1


class Time(gdb.Function):
    """$time() is the time of the run, in seconds."""

    def invoke(self) -> float:
        return seconds()


def prompt(_old: str) -> str:
    try:
        name = thread()
        return f"(gdb: {name}, {seconds():.6f} s) " if name else "(gdb) "
    except gdb.error:
        return "(gdb) "


def select_own_frame() -> bool:
    """Go up to the innermost function of the submission, if the thread is in one."""
    frame = gdb.newest_frame()
    while frame and not (frame.name() or "").lstrip("<").startswith(f"{CRATE}::"):
        frame = frame.older()
    if frame:
        frame.select()
        gdb.execute("frame")
    return frame is not None


def on_stop(event: gdb.StopEvent) -> None:
    if panics in getattr(event, "breakpoints", ()):
        print("Stopped at a panic.")
        select_own_frame()
    elif getattr(event, "stop_signal", None) == "SIGINT":
        # Ctrl-C stops any thread, and most of them wait for their turn.
        stopped = gdb.selected_thread()
        for inferior in reversed(gdb.inferiors()):
            for other in inferior.threads():
                other.switch()
                if select_own_frame():
                    return
        stopped.switch()


def on_exit(_event: gdb.ExitedEvent) -> None:
    """Leave with the first process that ends, since the run is then over."""
    with open(os.path.join(FOLDER, "ended"), "w"):
        gdb.post_event(lambda: quietly("quit"))


for setting in SETTINGS:
    quietly(setting)
waiting = os.path.join(FOLDER, "waiting")
try:
    with open(waiting) as file:
        quietly(f"attach {file.read()}")
except gdb.error as error:
    print(error, flush=True)
    quietly("quit")
THREAD, CLOCK = address_of("LABRT_THREAD"), address_of("LABRT_CLOCK")
panics = gdb.Breakpoint(function="labrt_panics", internal=True, qualified=True)
panics.silent = True
Server("server")
Time("time")
gdb.prompt_hook = prompt
gdb.events.stop.connect(on_stop)
gdb.events.exited.connect(on_exit)
os.remove(waiting)
