"""A key-value store on the state of actors. Reads and writes need no worker."""

from __future__ import annotations

import base64
import hashlib
import json
from typing import Any

from .._transport import _client
from ..errors import Refused

_MAX_KEY = 256  # bytes of an actor's ID
_MAX_READ = 1000  # keys in one request
_CHUNK = 250_000  # characters of JSON; an actor's state has at most 256 KiB


class Store:
    """The store behind a socket whose name ends in `.result-store`. Each key is an actor."""

    def __init__(self, socket: str) -> None:
        self._socket = socket
        self.retry_timeout = _client.RETRY_TIMEOUT  # seconds

    def read(self, key: str) -> tuple[dict[str, Any], str]:
        """Returns a key's state and tag. Both are empty if the key does not exist."""
        actor = self._request("Get", key)
        return json.loads(actor.get("state") or "{}"), actor.get("tag", "")

    def read_some(self, keys: list[str]) -> list[dict[str, Any]]:
        """Returns the states of as many of the first keys as fit in one response, which is at least one."""
        ids = [_actor_id(key) for key in keys[:_MAX_READ]]
        page = _client.current().ask("Actors/List", {"class": self._socket, "actorIds": ids, "state": True}, patience=self.retry_timeout)
        return [json.loads(actor.get("state") or "{}") for actor in page.get("actors") or [{}]]  # a new store has no actors yet

    def write(self, key: str, state: dict[str, Any], tag: str | None = None) -> bool:
        """Sets a key's state. With a tag, it returns False if the key has changed since it was read.

        After a lost response, the change may be this write itself.
        """
        try:
            self._request("Set", key, state=json.dumps(state, separators=(",", ":")), expectTag=tag)
        except Refused as error:
            if tag is None or error._kind != "CONFLICT":
                raise
            return False
        return True

    def add(self, key: str, name: str, value: Any, tag: str, limit: int) -> dict[str, Any] | None:
        """Adds an attribute to a key's state unless it has one of that name, and returns the state.

        Returns None if the state was replaced after the tag was read, or already has `limit` attributes. Other additions
        cause no conflict.
        """
        return self._add(key, name, value, expectTag=tag, addUpTo=limit)

    def add_and_create(self, key: str, name: str, value: Any, limit: int, new_key: str, new_value: str | bytes) -> dict[str, Any] | None:
        """Adds an attribute to a key's state and creates another key in one write, and returns the first key's state.

        Returns None if either change is impossible, or if the new value needs chunks. After a lost response, the reason
        may be that this write has already made both changes.
        """
        state = _single_state(new_value)
        return state and self._add(key, name, value, addUpTo=limit, createId=_actor_id(new_key), createState=json.dumps(state))

    def _add(self, key: str, name: str, value: Any, **fields: Any) -> dict[str, Any] | None:
        try:
            actor = self._request("Set", key, state=json.dumps({name: value}), **fields)
        except Refused as error:
            if error._kind != "CONFLICT":
                raise
            return None
        state: dict[str, Any] = json.loads(actor["state"])
        return state

    def get(self, key: str) -> str | bytes | None:
        """Returns what set() stored, or None."""
        return self.get_with_tag(key)[0]

    def get_all(self, keys: list[str]) -> list[str | bytes | None]:
        """Returns what get() would for each key."""
        values: list[str | bytes | None] = []
        while len(values) < len(keys):
            values += map(self.value_of, self.read_some(keys[len(values) :]))
        return values

    def get_with_tag(self, key: str) -> tuple[str | bytes | None, str]:
        """Returns what get() does, and the tag for a conditional set()."""
        state, tag = self.read(key)
        return self.value_of(state), tag

    def value_of(self, state: dict[str, Any]) -> str | bytes | None:
        """Returns the value that set() stored as this state, and reads its chunks if it has any."""
        if "chunks" not in state:
            return base64.b64decode(state["base64"]) if "base64" in state else state.get("text")
        chunks = [self.read(chunk)[0].get("base64") for chunk in _chunk_keys(state)]
        if None in chunks:  # the value is expiring, or is being deleted
            return None
        data = base64.b64decode("".join(map(str, chunks)))
        return data.decode() if state["is_text"] else data

    def set(self, key: str, value: str | bytes, tag: str | None = None) -> bool:
        """Stores a value of any size. The tag and the result are those of write()."""
        if single := _single_state(value):
            return self.write(key, single, tag)
        data = value.encode() if isinstance(value, str) else value
        text = base64.b64encode(data).decode()
        # The chunks of different values have different keys, so a reader never combines two values.
        state = {"chunks": -(-len(text) // _CHUNK), "digest": hashlib.sha256(key.encode() + data).hexdigest(), "is_text": isinstance(value, str)}
        for index, chunk in enumerate(_chunk_keys(state)):
            self.write(chunk, {"base64": text[index * _CHUNK : (index + 1) * _CHUNK]})
        return self.write(key, state, tag)

    def delete(self, key: str) -> None:
        state, tag = self.read(key)
        for each in [key, *_chunk_keys(state)] if tag else ():
            self._request("Delete", each)

    def _request(self, method: str, key: str, **fields: Any) -> dict[str, Any]:
        return _client.current().ask("Actors/" + method, {"class": self._socket, "actorId": _actor_id(key), **fields}, patience=self.retry_timeout)


def _actor_id(key: str) -> str:
    return key if len(key.encode()) <= _MAX_KEY else hashlib.sha256(key.encode()).hexdigest()


def _single_state(value: str | bytes) -> dict[str, Any] | None:
    """Returns the state that holds a value, or None if the value needs chunks."""
    if isinstance(value, str):
        return {"text": value} if len(json.dumps(value)) <= _CHUNK else None
    return {"base64": base64.b64encode(value).decode()} if len(value) <= _CHUNK // 4 * 3 else None


def _chunk_keys(state: dict[str, Any]) -> list[str]:
    return [f"chunk-{state['digest']}-{index}" for index in range(state.get("chunks", 0))]
