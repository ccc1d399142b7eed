"""Lets pdb stop a server of `grader replay --debug`. Python loads this file when it starts.

A server's standard streams belong to the judge, so pdb uses the terminal itself. Nothing here needs
a particular version of lab_server.py.
"""

import os
import pdb  # noqa: T100
import signal
import sys
from types import FrameType, TracebackType
from typing import Any, TextIO

FOLDER = os.environ["LAB_HARNESS_DEBUGGER"]


def open_terminal() -> "tuple[TextIO, TextIO]":
    terminal = os.open("/dev/tty", os.O_RDWR)
    # A run is in the background, where reading would stop it, unless it leaves the session.
    os.setsid()
    return os.fdopen(terminal, "r"), os.fdopen(os.dup(terminal), "w", buffering=1)


def prompt(frame: "FrameType | None") -> str:
    """Name the server and its time, if `frame` or a caller is a method of one."""
    while frame:
        server = getattr(frame.f_locals.get("self"), "__dict__", {})
        if "me" in server and isinstance(server.get("now"), (int, float)):
            return f"(Pdb: server {server['me']}, {server['now'] / 1000:.6f} s) "
        frame = frame.f_back
    return "(Pdb) "


class Debugger(pdb.Pdb):
    def preloop(self) -> None:
        self.prompt = prompt(self.curframe)
        super().preloop()

    def set_quit(self) -> None:
        """Ask the grader to end the run, which an exception here would turn into a failure."""
        with open(os.path.join(FOLDER, "quit"), "w"):
            signal.pause()


debuggers: "list[Debugger]" = []


def debugger() -> Debugger:
    """Return this server's debugger, which keeps its breakpoints between stops."""
    if not debuggers:
        keys, screen = open_terminal()
        skip = ["lab_server", "json*", __name__]
        debuggers.append(Debugger(stdin=keys, stdout=screen, skip=skip, nosigint=True))
    return debuggers[0]


def stop(*_args: Any, **_more: Any) -> None:
    debugger().set_trace(sys._getframe(1))


def stop_at_exception(kind: Any, error: BaseException, trace: "TracebackType | None") -> None:
    stopped = debugger()
    stopped.message(f"Stopped at {kind.__name__}: {error}")
    stopped.reset()
    stopped.interaction(None, trace)
    sys.__excepthook__(kind, error, trace)


sys.breakpointhook = pdb.set_trace = stop
sys.excepthook = stop_at_exception
