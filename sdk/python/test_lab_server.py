"""Tests of `lab_server`: python3 -m unittest"""

import json
import unittest

import lab_server
from lab_server import Server


class Told(Server):
    """A server that was told to begin."""

    def __init__(self, begin):
        super().__init__()
        self.begin = begin
        self.first = self.tell("init", me=0, servers=3, seed=7, saved={"term": 4})

    def on_begin(self, saved):
        return self.begin(self)

    def tell(self, kind, now=0, **fields):
        """What the server does about an event, without the `done`."""
        actions = [json.loads(line) for line in self._handle({"type": kind, "now": now, **fields})]
        assert actions.pop() == {"type": "done"}
        return actions


class Tests(unittest.TestCase):
    def test_values_are_written_and_read_as_by_json(self):
        value = {"a": [1.5, 2**70, None, True, ("ü\n", {3: -0.0})]}
        text = json.dumps(value, separators=(",", ":"))
        for wrong, error in ((value, ValueError), (float("nan"), ValueError), ({1}, TypeError)):
            value["b"] = wrong
            self.assertRaises(error, lab_server._encode, value)
            del value["b"]
            self.assertEqual(lab_server._encode(value), text)
        self.assertEqual(lab_server._decode(text.encode() + b"\n"), json.loads(text))

    def test_a_star_imports_json(self):
        names = {}
        exec("from lab_server import *", names)
        self.assertIs(names["json"], json)

    def test_a_call_waits_for_its_answer(self):
        async def call(server, peer):
            server.save(str(peer), await server.call(peer, "Raft.Add", peer))

        def begin(server):
            server.go(call(server, 1))
            server.go(call(server, 2))

        server = Told(begin)
        self.assertEqual([(sent["id"], sent["to"]) for sent in server.first], [(0, 1), (1, 2)])
        second = server.tell("reply", id=1, result=5)
        self.assertEqual(second, [{"type": "save", "key": "2", "value": 5}])
        first = server.tell("reply", id=0, result=None)
        self.assertEqual(first, [{"type": "save", "key": "1", "value": None}])

    def test_a_wait_ends_by_its_condition_or_its_time(self):
        happened = []

        async def begin(server):
            for _ in range(2):
                server.apply(1, await server.until(lambda: len(happened) > 0, 50))
            await server.sleep(10)
            server.apply(2, "woken")

        server = Told(begin)
        server.on_timer = happened.append
        set_anew = {"type": "timer", "name": "wait 2", "after": 50}
        applied = {"type": "apply", "index": 1, "command": False}
        self.assertEqual(server.tell("timer", name="wait 1"), [applied, set_anew])
        stopped = {"type": "timer", "name": "wait 2"}
        applied = {"type": "apply", "index": 1, "command": True}
        sleeps = {"type": "timer", "name": "wait 3", "after": 10}
        self.assertEqual(server.tell("timer", name="other"), [stopped, applied, sleeps])
        woken = {"type": "apply", "index": 2, "command": "woken"}
        self.assertEqual(server.tell("timer", name="wait 3"), [woken])

    def test_a_method_answers_at_once_or_later(self):
        class Both(Told):
            def on_start(self, command):
                return (3, 1) if command == "x" else None

            async def on_state(self):
                await self.sleep(1)
                return 2, True

        server = Both(lambda server: None)
        started = {"type": "reply", "id": 0, "result": {"index": 3, "term": 1}}
        self.assertEqual(server.tell("start", id=0, command="x"), [started])
        refused = {"type": "reply", "id": 1, "result": None}
        self.assertEqual(server.tell("start", id=1, command="y"), [refused])
        self.assertEqual(len(server.tell("state", id=2)), 1, "a timer")
        state = {"type": "reply", "id": 2, "result": {"term": 2, "leader": True}}
        self.assertEqual(server.tell("timer", name="wait 1"), [state])

    def test_tasks_run_in_turns_and_in_order(self):
        order = []

        async def task(server, name):
            order.append(name + "1")
            await server.sleep(1)
            order.append(name + "2")

        def begin(server):
            server.go(task(server, "a"))
            server.go(task(server, "b"))
            order.append("begun")

        server = Told(begin)
        server.tell("timer", name="wait 2")
        server.tell("timer", name="wait 1")
        self.assertEqual(order, ["begun", "a1", "b1", "b2", "a2"])


if __name__ == "__main__":
    unittest.main()
