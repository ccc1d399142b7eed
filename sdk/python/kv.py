"""A key/value service on the Raft beside it (§8 of the paper). Reads go through the log."""

from __future__ import annotations

from lab_server import Server, run
from raft import Raft

EXECUTE = "Kv.Execute"
#: A request waits so many milliseconds for its entry: a leader that is cut off never commits it.
PATIENCE = 500
#: A client pauses so long when it has asked all servers in vain.
PAUSE = 100


class KvServer(Raft):
    """A Raft that is its own state machine."""

    def __init__(self) -> None:
        super().__init__()
        # Loading it takes half as long as the rest of a start, and only this class needs it.
        import json

        self.dumps, self.loads = json.dumps, json.loads

    def on_begin(self, saved: dict) -> None:
        self.values: dict[str, str] = {}
        #: The duplicate table: the latest request of each client that has taken effect.
        self.latest: dict[str, int] = {}
        self.serve(EXECUTE)
        super().on_begin(saved)

    def on_message(self, method: str, args: dict) -> object:
        return self.execute(args) if method == EXECUTE else super().on_message(method, args)

    async def execute(self, request: dict) -> dict:
        started = self.on_start(self.dumps(request))
        if started is None:
            return {"done": False}
        await self.until(lambda: self.committed >= started[0], PATIENCE)
        # Another leader's entry may stand at that index, so only the table tells.
        if not self.has_applied(request):
            return {"done": False}
        is_get = request["op"] == "get"
        return {"done": True, "value": self.values.get(request["key"], "") if is_get else None}

    def has_applied(self, request: dict) -> bool:
        return request["sequence"] <= self.latest.get(request["client"], 0)

    def apply(self, index: int, command: str) -> None:
        request = self.loads(command)
        if not self.has_applied(request):
            self.latest[request["client"]] = request["sequence"]
            if request["op"] != "get":
                before = self.values.get(request["key"], "") if request["op"] == "append" else ""
                self.values[request["key"]] = before + request["value"]
        if self.snapshot_every and index - self.base >= self.snapshot_every:
            self.on_snapshot(index, self.dumps([self.values, self.latest]))

    def restore(self, index: int, data: str) -> None:
        self.values, self.latest = self.loads(data)


class KvClient(Server):
    """Finds the leader, and tries until it has an answer."""

    def on_begin(self, saved: dict) -> None:
        self.sequence = self.leader = 0

    async def on_call(self, op: str, key: str, value: str | None) -> str | None:
        self.sequence += 1
        client, sequence = str(self.me), self.sequence
        request = {"client": client, "sequence": sequence, "op": op, "key": key, "value": value}
        while True:
            for _ in range(self.servers):
                reply = await self.call(self.leader, EXECUTE, request)
                if reply and reply["done"]:
                    return reply["value"]
                self.leader = (self.leader + 1) % self.servers
            await self.sleep(PAUSE)


if __name__ == "__main__":
    run(Raft, KvServer, KvClient)
