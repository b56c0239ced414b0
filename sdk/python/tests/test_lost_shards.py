"""A shard without a quorum delays only its own calls, and none of them runs twice or out of order."""

import asyncio
import json
import sys
import threading
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parent))

from fake_node import WAIT, Rejection, WithFakeNode, after_applying, node_error, one_request  # noqa: E402

from elasticcode import Socket, flush  # noqa: E402

cart, task = Socket("shop.Cart.add").options(enqueue_timeout=WAIT), Socket("f").options(enqueue_timeout=WAIT)


class LostShards(WithFakeNode):
    """The calls of cart whose argument starts with "lost" are in one shard. So are the first keys that task gets."""

    def setUp(self):
        super().setUp()
        self.is_down, self.lost_keys, self.keys_to_lose = True, set(), 0
        self.addCleanup(setattr, self, "is_down", False)
        self.node.spread.add(cart.name)
        submit = self.node.SubmitBatch

        def submit_unless_lost(request):
            if self.is_down and self.is_lost(request):
                rejection = Rejection("UNAVAILABLE", "no quorum")
                rejection.info["code"] = "SHARD_LOST" if request["socket"] == cart.name else "KEY_IN_LOST_SHARD"
                raise rejection
            return submit(request)

        self.node.SubmitBatch, self.node.Send = submit_unless_lost, self.send

    def is_lost(self, call):
        if call["socket"] == cart.name:
            data = call["data"] if isinstance(call["data"], list) else [call["data"]]
            return len(data) == 1 and json.loads(data[0])[0].startswith("lost")
        if len(self.lost_keys) < self.keys_to_lose:
            self.lost_keys.add(call["id"])
        return call["id"] in self.lost_keys

    def send(self, request):
        results, parked, blocked = [], set(request.get("parkedShards", ())), False
        for item in request["items"]:
            call = item.get("run") or item["batch"]
            if blocked or call["socket"] in parked and self.is_lost(call) and not self.is_down:
                results.append({"skipped": True} if blocked else {"skipped": True, "shard": call["socket"]})
                continue
            try:
                results.append({"id": self.node.Submit(call)["id"] if "run" in item else self.node.SubmitBatch(call)["first"]})
            except Rejection as rejection:
                names_shard = "code" in rejection.info
                results.append({"error": rejection.info, **({"shard": call["socket"]} if names_shard else {})})
                blocked = not (names_shard and (request.get("byShard") or parked))
        return {"results": results}

    def stored(self, prefix):
        return [argument for argument in self.node.arguments(cart.name) if argument.startswith(prefix)]

    def test_every_way_reaches_the_other_shards_and_keeps_the_order(self):
        with one_request():
            for name in ("lost 1", "well 1", "lost 2", "well 2"):
                cart.submit(name)
        asyncio.run(cart.aenqueue("well 3"))
        cart.submit("lost 3")
        cart.enqueue("well 4")
        self.assertEqual(cart("well 5"), "well 5")
        self.assertEqual((self.stored("well"), self.stored("lost")), ([f"well {n}" for n in range(1, 6)], []))
        self.is_down = False
        cart.enqueue("lost 4")
        self.assertEqual(self.stored("lost"), [f"lost {n}" for n in range(1, 5)])

    def test_flush_waits_for_a_parked_call_that_is_not_the_last(self):
        cart.submit("lost")
        cart.submit("well").get(WAIT)
        flushed = []
        flushing = threading.Thread(target=lambda: (flush(), flushed.append(self.stored("lost"))))
        flushing.start()
        attempts = len(self.node.requests)
        self.node.until(lambda: len(self.node.requests) > attempts + 2)
        self.is_down = False
        flushing.join(WAIT)
        self.assertEqual(flushed, [["lost"]])

    def test_a_generated_key_is_replaced(self):
        ways = [task, task.enqueue, lambda value: task.submit(value).get(WAIT), lambda value: asyncio.run(task.aenqueue(value))]
        for value, way in enumerate(ways):
            self.keys_to_lose += 2
            way(value)
        self.assertEqual((self.node.arguments(), len(self.lost_keys)), ([0, 1, 2, 3], 8))

    def test_a_key_stays_if_it_is_the_users_or_may_be_stored(self):
        def lose_shard(handler):
            self.keys_to_lose += 1
            node_error("UNAVAILABLE")(handler)

        def restore_shard(handler):
            self.lost_keys.clear()
            self.keys_to_lose = 0
            handler.serve()

        for method, send in {"Submit": lambda target: target.enqueue(1), "Send": lambda target: asyncio.run(target.aenqueue(1))}.items():
            for target, first in ((task, [after_applying(lose_shard)]), (task.options(key=method), [])):
                with self.subTest(method=method, is_users=not first):
                    self.node.requests.clear()
                    self.keys_to_lose = 0 if first else 1
                    self.node.faults[method].extend([*first, lambda handler: handler.serve(), restore_shard])
                    send(target)
                    calls = [body["items"][0]["run"] if method == "Send" else body for body in self.node.bodies(method)]
                    self.assertEqual((len({call["id"] for call in calls}), len(calls)), (1, 2 + len(first)))


if __name__ == "__main__":
    unittest.main()
