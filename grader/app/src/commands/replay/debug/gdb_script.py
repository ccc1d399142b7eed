"""Makes gdb follow a run of `grader replay --debug`.

gdb attaches to the process from which servers are forked, and keeps each fork as an inferior. Only
one of them runs at a time. None ends before the run does, since each end would stop gdb.
"""

import contextlib
import os
import re
import sys
import tempfile
from collections.abc import Callable, Iterator

import gdb
import gdb_values
from gdb.FrameDecorator import FrameDecorator

#: The folder through which the run and gdb meet; this file is in it.
FOLDER = os.environ["LAB_HARNESS_DEBUGGER"]
#: The file with the id of the process, which waits until that file is gone.
WAITING = os.path.join(FOLDER, "waiting")
#: The name of the submission's crate.
CRATE = os.environ["LAB_CRATE"]

SETTINGS = (
    "set detach-on-fork off",
    "set schedule-multiple on",
    "set print inferior-events off",
    "set print thread-events off",
    "set confirm off",
    "set pagination off",
    "set print symbol-loading off",
    # gdb would load these again for each server.
    "set debug-file-directory",
    "set auto-load libthread-db off",
    "set libthread-db-search-path $pdir",
    "handle SIGPIPE nostop noprint pass",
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
    """$server() returns the number of the server whose code is running, or -1 if there is none."""

    def invoke(self) -> int:
        found = re.match(r"server (\d+)", thread())
        return int(found[1]) if found else -1


class Time(gdb.Function):
    """$time() returns the current time of the test run, in seconds."""

    def invoke(self) -> float:
        return seconds()


def prompt(_old: str) -> str:
    try:
        name = thread()
        return f"(gdb: {name}, {seconds():.6f} s) " if name else "(gdb) "
    except gdb.error:
        return "(gdb) "


def is_own(frame: gdb.Frame) -> bool:
    return (frame.name() or "").lstrip("<").startswith(f"{CRATE}::")


class OwnFrames:
    """Shortens `bt` to the submission's functions, if there are any. `bt -no-filters` shows all."""

    name, priority, enabled = "submission", 100, True

    def filter(self, frames: "Iterator[FrameDecorator]") -> "Iterator[FrameDecorator]":
        every = list(frames)
        return iter([frame for frame in every if is_own(frame.inferior_frame())] or every)


def lines_of(function: str) -> "list[str]":
    """Return where the submission defines `function`, which is written as `f` or `Type::f`."""
    *path, name = function.split("::")
    listing = quietly(f"info functions -q -n ^{CRATE}::\\(.*::\\)*{name}")
    file, found = "", set()
    for row in listing.splitlines():
        if row.startswith("File "):
            file = row[len("File ") : -1]
        # A trait's method has the type only among its parameters or in its result.
        named = re.match(rf"(\d+):\s+(static )?fn [^(]*::{name}(<.*>)?\(", row)
        if named and all(re.search(rf"\b{part}\b", row) for part in path):
            found.add(f"{file}:{named[1]}")
    return sorted(found)


class Conditional(gdb.Breakpoint):
    """A breakpoint whose condition holds in any server. gdb finds variables only in the first."""

    def __init__(self, line: str, condition: str) -> None:
        super().__init__(line)
        self.test = condition
        try:
            # That only checks its names.
            self.condition = condition or None
        except gdb.error:
            self.delete()
            raise
        self.condition = None

    def stop(self) -> bool:
        return not self.test or bool(gdb.parse_and_eval(gdb_values.rewritten(self.test)))


class Break(gdb.Command):
    """Set a breakpoint in every server: break PLACE [if CONDITION]

    PLACE is FILE:LINE, FUNCTION, TYPE::METHOD, or any other location that gdb accepts. In
    CONDITION, $server() is the number of the current server, and $time() is the current time of
    the test run in seconds.
    """

    def invoke(self, text: str, _from_terminal: bool) -> None:
        # gdb's own command wants a function's whole path, which is `{impl#1}::f` for a trait's.
        place, _, condition = (part.strip() for part in f" {text}".partition(" if "))
        is_name = re.fullmatch(r"([^\W\d]\w*::)*[^\W\d]\w*", place)
        try:
            for line in (is_name and lines_of(place)) or [place or f"*{gdb.selected_frame().pc()}"]:
                # It raises the error that would otherwise leave a pending breakpoint.
                gdb.decode_line(line)
                Conditional(line, condition)
        except gdb.error as error:
            raise gdb.GdbError(error) from None


def own_frame() -> "gdb.Frame | None":
    """Return the innermost function of the submission, if the thread is in one."""
    frame = gdb.newest_frame()
    while frame and not is_own(frame):
        frame = frame.older()
    return frame


def select_own_frame() -> bool:
    frame = own_frame()
    if frame:
        frame.select()
        gdb.execute("frame")
    return frame is not None


def select_running() -> None:
    """Select the submission's code after Ctrl-C, which may stop a process that only waits."""
    stopped = gdb.selected_thread()
    for inferior in reversed(gdb.inferiors()):
        for other in inferior.threads():
            other.switch()
            if select_own_frame():
                return
    stopped.switch()


def for_all(command: str) -> None:
    living = [str(inferior.num) for inferior in gdb.inferiors() if inferior.pid]
    with contextlib.suppress(gdb.error):
        quietly(f"{command} inferiors {' '.join(living)}")


def leave(_event: object = None) -> None:
    """Let the run end by itself. It is over when its first process ends."""
    gdb.events.exited.disconnect(leave)
    with open(os.path.join(FOLDER, "ended"), "w"):
        for_all("detach")
    # `quit` crashes gdb when Python calls it.
    os._exit(0)


def give_up() -> None:
    """End the run's processes, which gdb's `quit` would set free."""
    gdb.events.exited.disconnect(leave)
    for_all("kill")
    os._exit(0)


def on_stop(event: gdb.StopEvent) -> None:
    points = getattr(event, "breakpoints", ())
    if ends in points:
        leave()
    elif panics in points:
        print("Stopped at a panic.")
        select_own_frame()
    elif getattr(event, "stop_signal", None) == "SIGINT":
        select_running()


def attach() -> None:
    # gdb 11 cannot keep quiet about where the process waits.
    with contextlib.suppress(gdb.error):
        quietly("set suppress-cli-notifications on")
    try:
        with open(WAITING) as file:
            quietly(f"attach {file.read()}")
    except gdb.error as error:
        print(error, flush=True)
        os._exit(1)
    with contextlib.suppress(gdb.error):
        quietly("set suppress-cli-notifications off")


class Warnings:
    """Holds gdb's warnings back while the run goes on, and drops the one that each fork causes."""

    def __init__(self) -> None:
        self.screen = os.dup(2)
        self.held, _ = tempfile.mkstemp(dir=FOLDER)

    def hold(self, _event: object = None) -> None:
        os.dup2(self.held, 2)

    def release(self) -> None:
        os.dup2(self.screen, 2)
        lines = os.pread(self.held, os.lseek(self.held, 0, os.SEEK_CUR), 0).splitlines(True)
        os.lseek(self.held, 0, os.SEEK_SET)
        os.write(2, b"".join(line for line in lines if b"libthread_db" not in line))


class Hidden(gdb.Breakpoint):
    """A breakpoint that the user neither sees nor deletes. It stops if `is_wanted()`."""

    def __init__(self, function: str, is_wanted: "Callable[[], object]") -> None:
        super().__init__(function=function, internal=True, qualified=True)
        self.silent, self.is_wanted = True, is_wanted

    def stop(self) -> bool:
        return bool(self.is_wanted())


for setting in SETTINGS:
    quietly(setting)
warnings = Warnings()
warnings.hold()
gdb.events.cont.connect(warnings.hold)
gdb.events.before_prompt.connect(warnings.release)
attach()
THREAD, CLOCK = address_of("LABRT_THREAD"), address_of("LABRT_CLOCK")
# Both are in libraries without debugging information, which gdb would read again for each server.
panics, ends = Hidden("_Unwind_RaiseException", own_frame), Hidden("_exit", lambda: True)
gdb_values.install()
Server("server")
Time("time")
Break("break", gdb.COMMAND_BREAKPOINTS, gdb.COMPLETE_LOCATION)
gdb.frame_filters[OwnFrames.name] = OwnFrames()
gdb.prompt_hook = prompt
gdb.events.stop.connect(on_stop)
gdb.events.exited.connect(leave)
quietly("define hook-quit\npython give_up()\nend")
os.remove(WAITING)
