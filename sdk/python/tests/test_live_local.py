"""Live reads, visits and hooks in testing.local. sim/features/live_test.go tests them on a node."""

import asyncio
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from elasticcode import Actor, Refused, RemoteError, actor, durable, on_connect, on_disconnect, readonly, scoped_token, testing, this_call  # noqa: E402


@actor
class Room:
    events: list = []

    @on_connect
    def joined(self, subject):
        if subject == "eve":
            raise PermissionError(subject)
        self.events.append("+" + this_call().subject)

    @on_disconnect
    def left(self, subject):
        self.events.append("-" + subject)

    def _private(self, subject): ...

    def say(self, text):
        self.events.append(text)

    def later(self):
        this_call().remind(self.ring, "1h")

    def ring(self):
        self.events.append("ring")

    @readonly
    def last(self):
        return 1 / len(self.events[-1]) if self.events else this_call().subject

    @readonly
    def here(self):
        return [visit["subject"] for visit in this_call().visits()]

    @readonly
    def text(self, size):
        return "x" * size

    @readonly
    def elsewhere(self):
        return Actor(Room, "other").here.read()

    @durable
    async def replayed(self):
        return this_call().visits()


room = Actor(Room, "lobby")


class LiveReads(unittest.TestCase):
    def setUp(self):
        block = testing.local(Room)
        self.here = block.__enter__()
        self.addCleanup(block.__exit__, None, None, None)

    def test_the_loop_skips_equal_results_and_continues_after_an_error(self):
        with self.here.as_subject("ada"):
            views = room.last.live()
        self.assertEqual(next(views), "ada")
        room.say("")
        self.assertRaisesRegex(RemoteError, "division", next, views)
        room.say("ab")
        self.assertEqual(next(views), 0.5)
        room.say("cd")
        self.assertRaisesRegex(Refused, "would wait forever", next, views)
        room.later()
        self.assertEqual(next(views), 0.25)

    def test_a_result_has_the_limit_of_a_node(self):
        self.assertEqual(len(next(room.text.live((256 << 10) - 2))), (256 << 10) - 2)
        self.assertRaisesRegex(Refused, "limit 256 KiB", next, room.text.live(256 << 10))

    def test_async_for(self):
        async def first():
            async for view in room.here.live():
                return view

        self.assertEqual(asyncio.run(first()), [])

    def test_a_live_method_cannot_read_another_actor(self):
        self.assertEqual(room.elsewhere.read(), [])
        self.assertRaisesRegex(RemoteError, "only its own actor", next, room.elsewhere.live())
        self.assertRaisesRegex(Refused, "not a read-only method", next, room.say.live(""))

    def test_hooks_run_for_the_first_and_the_last_visit(self):
        views = room.here.live()
        with self.here.visit(room, "ada") as first, self.here.visit(room, "ada") as second, self.here.visit(room, "eve"):
            self.assertNotEqual(first, second)
            self.assertEqual(next(views), ["ada", "ada", "eve"])
            self.assertRaisesRegex(RemoteError, "cannot read visits", room.replayed)
        self.assertEqual(next(views), [])
        self.assertEqual(self.here.state(room), {"events": ["+ada", "-eve", "-ada"]})
        self.assertEqual([letter.type for letter in self.here.dead_letters], ["PermissionError"])

    def test_bad_tokens_and_hooks_are_refused(self):
        self.assertTrue(scoped_token(room, visit=True, presence=True, subject="ada") and scoped_token(metrics={}))
        for reason, options in {
            "is a hook": {"methods": ["left"], "subject": "ada"},
            "needs a subject": {"visit": True},
            "presence needs visit": {"watch": True, "presence": True},
            "cannot have an actor": {"metrics": {}},
        }.items():
            self.assertRaisesRegex(Refused, reason, scoped_token, room, **options)
        self.assertRaisesRegex(TypeError, "takes the subject", on_connect, lambda self: None)
        self.assertRaisesRegex(TypeError, "underscore", on_disconnect, Room._private)
        self.assertRaisesRegex(TypeError, "needs an actor", self.here.visit, Room, "ada")
        self.assertRaisesRegex(TypeError, "cannot be both", on_connect, on_disconnect(lambda self, subject: None))
