from collections.abc import Iterator

import pytest
from elasticcode import Actor, RemoteError, testing

import backend
import chat

lobby, board = Actor(chat.Room, "lobby"), Actor(chat.Board, "everyone")


@pytest.fixture(autouse=True)
def local() -> Iterator[testing.Local]:
    with testing.local(chat) as here, here.as_subject("ada"):
        yield here


def test_a_view_gets_only_accepted_messages() -> None:
    views = lobby.view.live()
    assert next(views).messages == []
    with pytest.raises(RemoteError):
        lobby.say(" ")
    lobby.say("hello")
    assert next(views).messages == [chat.Message(1, "ada", "hello")]


def test_only_two_users_see_a_whisper(local: testing.Local) -> None:
    lobby.say("@bob psst")
    for name, count in {"ada": 1, "bob": 1, "eve": 0}.items():
        with local.as_subject(name):
            assert len(lobby.view.read().messages) == count


def test_the_room_knows_who_is_here_and_what_they_have_seen(local: testing.Local) -> None:
    with local.visit(lobby, "ada"):
        lobby.say("hello")
        assert [visit["subject"] for visit in lobby.view.read().here] == ["ada"]
    lobby.say("anyone?")
    assert (lobby.view.read().seen, lobby.view.read().here) == (1, [])


def test_the_leaderboard_covers_all_rooms(local: testing.Local) -> None:
    with local.as_subject("bob"):
        lobby.say("hello")
    lobby.say("hello")
    Actor(chat.Room, "ada,bob").say("tea?")
    assert board.top() == [(2, "ada"), (1, "bob")]


def test_only_members_get_the_token_of_a_room() -> None:
    assert backend.room_token("ada", "ada,bob")
    with pytest.raises(PermissionError):
        backend.room_token("eve", "ada,bob")
