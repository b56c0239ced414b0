"""Subjects and scoped_token() in testing.local. sim/features tests them on nodes."""

import asyncio
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from fake_node import WithFakeNode, status

from elasticcode import Actor, NotFound, Refused, RemoteError, actor, durable, scoped_token, step, task, testing, this_call


@actor
class Room:
    def who(self) -> str:
        return this_call().subject

    @durable
    async def later(self) -> list[str]:
        child = await Actor(Room, "hall").who.submit()
        return [child, await step("inner", lambda: this_call().subject), this_call().subject]

    @durable
    async def invite(self) -> str:
        return scoped_token(Actor(Room, "hall"), watch=True)


@task
def indirect() -> str:
    return this_call().subject + Actor(Room, "hall").who()


class Subjects(unittest.TestCase):
    def test_only_the_called_method_has_the_subject(self) -> None:
        lobby = Actor(Room, "lobby")

        async def awaited() -> str:
            return await (await lobby.who.aenqueue())

        with testing.local([Room, indirect]) as here:
            with here.as_subject("ada"):
                self.assertEqual([lobby.who(), lobby.who.submit().get(), asyncio.run(awaited())], ["ada"] * 3)
                self.assertEqual(lobby.later(), ["", "", "ada"])
                self.assertEqual(indirect.enqueue().get(), "")
            self.assertEqual(lobby.who.options(tags={"subject": "ada"})(), "")
            self.assertEqual(lobby.who.options(tags={"subject": "ada", "flow.scoped": "true"})(), "ada")

    def test_requests_for_tokens_are_checked(self) -> None:
        lobby = Actor(Room, "lobby")
        with testing.local([Room, indirect]):
            self.assertEqual(scoped_token(indirect.enqueue()), scoped_token(lobby, methods=["who"], subject="ada"))
            for text, options in {
                "allow nothing": {},
                "history needs watch": {"history": True},
                "needs a subject": {"methods": ["who"]},
                "list of names": {"methods": "who"},
                "must be a string": {"subject": 7},
                "limit 120": {"subject": "é" * 61},
                "one day": {"expire": "25h"},
                "greater than 0": {"expire": 0},
            }.items():
                self.assertRaisesRegex(Refused, text, scoped_token, lobby, **options)
            self.assertRaises(NotFound, scoped_token, lobby, methods=["shout"], subject="ada")
            self.assertRaisesRegex(Refused, "an actor or a call", scoped_token, Room)
            self.assertRaisesRegex(RemoteError, "in a step", lobby.invite)


class Requests(WithFakeNode):
    def test_history_is_sent_only_if_it_is_set(self) -> None:
        self.node.always["CreateScopedToken"] = status(200, '{"token": "flow_scoped_a"}')
        for history in (False, True):
            scoped_token(Actor(Room, "lobby"), watch=True, history=history)
        self.assertEqual([body.get("history") for body in self.node.bodies("CreateScopedToken")], [None, True])  # a node of 0.7.0 refuses the field
