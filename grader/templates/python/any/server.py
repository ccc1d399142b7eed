"""A server to be written. README.md shows the lab's calls, answers and events as JSON."""

from typing import Any

from lab_server import Node, run


class Server(Node):
    def on_begin(self, saved: dict) -> None:
        """Starts a server, also after a crash."""
        # `self.init` is the value that the test starts this server with. `saved` has what an
        # earlier life has stored with `self.save`.
        # Serve your own methods here, for example `self.serve("Lab.Ping", self.ping)`. Another
        # server calls one with `await self.call`, or sends it a one-way message with `self.notify`.

    async def on_call(self, call: Any) -> Any:
        """Answers a call of the test. If there are several kinds, use `lab_server.variant`."""
        # Report the lab's events with `self.emit`. Return the answer, or None if it has no data.
        self.todo("answer the test's calls")


if __name__ == "__main__":
    run(Server)
