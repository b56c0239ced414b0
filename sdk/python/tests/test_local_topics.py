"""The rules of topics that the conformance suite lacks: Python's own mistakes, and bindings in testing.local."""

from __future__ import annotations

import sys
import unittest
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from elasticcode import Actor, FlowError, Refused, RemoteError, Topic, actor, subscribe, task, testing  # noqa: E402
from elasticcode._testing._topics import _matches  # noqa: E402

numbers = Topic("numbers", int)
words = Topic("words", str, optional=True)
received: list[Any] = []


@task(retries=0)
@subscribe(numbers)
@subscribe("words", binding="eu.#")
def note(value: Any) -> None:
    if value == 13:
        raise ValueError("unlucky")
    received.append(value)


@actor(retries=0)
class Teller:
    def tell(self, key: str) -> None:
        numbers.publish(1, key=key)


@actor
class Forgetful:
    @subscribe(numbers)
    def count(self, value: int) -> None: ...


class Topics(unittest.TestCase):
    def setUp(self) -> None:
        received.clear()

    def test_a_function_subscribes_to_several_topics(self) -> None:
        with testing.local(note) as local:
            numbers.publish(1)
            words.publish("a", routing_key="eu.x")
            words.publish("b", routing_key="us.x")
            numbers.publish(13)
            self.assertEqual((received, [error.type for error in local.dead_letters]), ([1, "a"], ["ValueError"]))

    def test_a_key_belongs_to_one_message(self) -> None:
        with testing.local(note):
            numbers.publish(1, key="k")
            numbers.publish(1, key="k")
            self.assertRaisesRegex(FlowError, "used for another message", numbers.publish, 2, key="k")
        self.assertEqual(received, [1])

    def test_mistakes_name_their_cause(self) -> None:
        self.assertRaisesRegex(Refused, "invalid name of a topic", Topic, "a b")
        self.assertRaisesRegex(TypeError, "needs a topic", subscribe, note)
        self.assertRaisesRegex(TypeError, "a function or an actor's method", subscribe(numbers), Teller)
        with self.assertRaisesRegex(Refused, "needs the option actor"), testing.local(Forgetful):
            pass
        with testing.local([note, Teller]):
            self.assertRaisesRegex(Refused, "topic numbers: message", numbers.publish, "one")
            self.assertRaisesRegex(RemoteError, "remove key=", Actor(Teller, "ann").tell, "k")
        self.assertEqual(received, [])

    def test_bindings_match_like_those_of_a_node(self) -> None:
        for binding, matching, others in (
            ("#", ["", "a", "a.b"], []),
            ("*", ["a"], ["", "a.b"]),
            ("a.#", ["a", "a.b.c"], ["", "b.a"]),
            ("#.b.*", ["b.c", "a.b.b.c"], ["b", "b.c.d"]),
        ):
            for key in matching + others:
                self.assertEqual(_matches(binding, key.split(".") if key else []), key in matching, (binding, key))
