from collections.abc import Iterator

import pytest
from elasticcode import Actor, RemoteError, testing, watch

import chat

lobby, board = Actor(chat.Room, "lobby"), Actor(chat.Board, "everyone")


@pytest.fixture(autouse=True)
def local() -> Iterator[None]:
    with testing.local(chat):
        yield


def test_watchers_get_only_accepted_messages() -> None:
    messages = watch(lobby)
    with pytest.raises(RemoteError):
        lobby.say("ada", " ")
    lobby.say("ada", "hello")
    assert next(messages) == {"number": 1, "author": "ada", "text": "hello"}


def test_the_history_has_pages() -> None:
    for _ in range(52):
        lobby.say("ada", "hello")
    assert [message.number for message in lobby.history()] == list(range(3, 53))
    assert [message.number for message in lobby.history(before=3)] == [1, 2]


def test_the_leaderboard_covers_all_rooms() -> None:
    lobby.say("bob", "hello")
    lobby.say("ada", "hello")
    Actor(chat.Room, "kitchen").say("ada", "tea?")
    assert board.top() == [(2, "ada"), (1, "bob")]
