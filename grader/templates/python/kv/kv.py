"""A key/value service to be written, on your Raft (§8).

First add snapshots to raft.py (§7, Figure 13):

- `on_snapshot(index, data)` saves the snapshot with the term of the entry at `index`, and discards
  the log up to there, unless the server has a later snapshot.
- A leader sends "Raft.InstallSnapshot" to a follower that needs discarded entries. Its fields are
  `term`, `leader_id`, `last_included_index`, `last_included_term` and `data`; the answer has
  `term`, and counts as a success up to that index.
- The follower treats term and timer as for an AppendEntries. It ignores a snapshot that ends at or
  before its last applied index. Otherwise it saves it, and keeps the entries after it only if the
  log matches it.
- `self.restore` hands a snapshot to the state machine: one that has arrived, and after a restart
  the saved one. All up to its index then counts as committed and applied.
- An AppendEntries may begin before the snapshot's index. Those entries are committed, so they
  match: skip them, and go on with the rest.
"""

from __future__ import annotations

from lab_server import Server, run

from raft import Raft


class KvServer(Raft):
    """A Raft that is its own state machine."""

    def on_begin(self, saved: dict) -> None:
        # Make the empty state first: Raft's `on_begin` may call `restore`.
        self.serve("Kv.Execute", self.execute)
        super().on_begin(saved)

    async def execute(self, _sender: None, request: dict) -> dict:
        # Give the request to `self.on_start` as a string, which `json.dumps` makes; a get, too.
        # Wait until it is applied (`self.until`), but for 500 ms at most: a leader that is cut off
        # never commits. Another leader's entry may come to stand at its index, so answer that it is
        # done only if this request has taken effect.
        return {"done": False}

    def apply(self, index: int, command: str) -> None:
        """Carries out a committed command."""
        # A request may be in the log twice, and takes effect once: note the number of each client's
        # latest one. After every `self.snapshot_every` commands, unless that is None, give the
        # whole state to `self.on_snapshot` as a string, including those numbers. JSON turns the
        # keys of a dictionary into strings, so use `str(client)` as the key.

    def restore(self, index: int, data: str) -> None:
        """Replaces the state with a snapshot of all commands up to `index`."""


class KvClient(Server):
    """A client. Its number is `self.me`, and it gets one call at a time."""

    async def on_call(self, op: str, key: str, value: str | None) -> str | None:
        # Number the calls; a retry keeps its number. Send the "get", "put" or "append" to
        # "Kv.Execute" of one server after the other with `self.call`, until one has done it. Begin
        # with the one that answered last, and wait 100 ms when all were asked in vain. Return the
        # value of a get: "" for a key that has none.
        self.todo("send the call to the servers")
        return None


if __name__ == "__main__":
    run(Raft, KvServer, KvClient)
