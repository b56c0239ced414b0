"""Calls that are written to an outbox table, in the caller's own database transaction."""

from __future__ import annotations

import asyncio
import base64
import hashlib
import inspect
import json
import time
import uuid
from collections.abc import AsyncIterator, Generator, Mapping, Sequence
from datetime import timedelta
from typing import Any, NamedTuple, TypeVar

from .. import _tagging, _worker
from .._background._group import Group
from .._durable import _scope
from .._results._keys import find_call
from .._results._notebook import LiveTree
from .._transport import _client, _editions, _encoding, _policy, _unset
from ..errors import FlowError, NotFound, Refused, Timeout
from ..result import Result

R = TypeVar("R")

OUTBOX_SQL = """\
create table flow_outbox (
  seq bigint generated always as identity primary key,
  key text not null default gen_random_uuid(),
  socket text not null,
  args json not null default '[]',
  kwargs json not null default '{}',
  options json not null default '{}'
)"""

_COLUMNS = ("key", "socket", "args", "kwargs", "options")
_INSERT = "insert into flow_outbox (key, socket, args, kwargs, options) values ({}, {}, cast({} as json), cast({} as json), cast({} as json))"
_WITH_PERCENT = _INSERT.format(*(f"%({column})s" for column in _COLUMNS))
_WITH_COLON = _INSERT.format(*(f":{column}" for column in _COLUMNS))
_MAX_KEY = 256  # bytes
_MAX_ROW = 64 << 20  # bytes of JSON
_MAX_COMPARED = 1 << 20  # larger arguments are compared only by their digest
_FIRST_PAUSE, _LAST_PAUSE = 0.02, 1.0  # seconds between searches for the call


class Row(NamedTuple):
    columns: dict[str, str]
    lookup: dict[str, Any]  # the API's OutboxRow, without its age
    size: int


def row(fields: Mapping[str, Any], a: Sequence[Any], k: Mapping[str, Any]) -> Row:
    """Returns the row for a call. fields are those of its request."""
    if _scope.current.get() is not None:
        raise Refused("transaction= cannot be used in an actor's method or a durable function; use submit(), which sends the call exactly once")
    options = dict(fields)
    socket = options.pop("socket")
    key = options.pop("key", None) or str(uuid.uuid4())  # a key with a time could be too old when the row is read
    if len(key.encode()) > _MAX_KEY:
        raise Refused(f"the idempotency key is too long: {len(key.encode())} bytes (limit {_MAX_KEY})")
    if "tracking" in options:
        raise Refused("tracking= cannot be combined with transaction=")
    if "policy" in options:
        options["policy"] = _policy.to_api(options["policy"])
    _tagging.add_to(options)
    edition = _editions.cached(socket)
    extras: dict[str, Any] = {}
    positional, named = _encoding.encode_each(a, k, extras, edition or 3, lambda: edition >= 3 if edition else None)
    if _encoding.UPLOADS in extras:
        raise Refused("a call with transaction= cannot have files or large binary values as arguments; store the data yourself, and pass its location")
    args = "[" + ",".join(positional) + "]"
    kwargs = "{" + ",".join(f"{json.dumps(name)}:{value}" for name, value in named.items()) + "}"
    columns = {"key": key, "socket": socket, "args": args, "kwargs": kwargs, "options": json.dumps(_unset.in_row({**options, **extras}))}
    content = (args + kwargs).encode()
    lookup = {"socket": socket, "digest": base64.b64encode(hashlib.sha256(content).digest()[:16]).decode()}
    if fields.get("key"):  # no other call has a random key
        lookup["call"] = {"positional": positional, "named": named, "order": list(named), **_unset.in_row(extras)} if len(content) <= _MAX_COMPARED else {}
    return Row(columns, lookup, len(content) + len(columns["options"]))


def _is_sqlalchemy(connection: Any) -> bool:
    return any(kind.__module__.startswith("sqlalchemy.") for kind in type(connection).__mro__)


def _is_async(connection: Any) -> bool:
    return inspect.iscoroutinefunction(getattr(connection, "execute", None))


def _check(connection: Any) -> None:
    if not hasattr(connection, "execute" if _is_sqlalchemy(connection) else "cursor"):
        raise Refused(f"transaction= must be a Django or psycopg connection, or a SQLAlchemy session or connection, not {type(connection).__name__}")


def _statement(connection: Any) -> Any:
    if not _is_sqlalchemy(connection):
        return _WITH_PERCENT
    from sqlalchemy import text  # type: ignore[import-not-found, unused-ignore]

    return text(_WITH_COLON)


def insert(connection: Any, row: Row) -> Result[Any]:
    _check(connection)
    if _is_async(connection):
        raise Refused("this connection is asynchronous; write `await ….aenqueue(…)`")
    if _is_sqlalchemy(connection):
        connection.execute(_statement(connection), row.columns)
    else:
        with connection.cursor() as cursor:
            cursor.execute(_statement(connection), row.columns)
    return Promised(row)


async def ainsert(connection: Any, row: Row) -> Result[Any]:
    _check(connection)
    if not _is_async(connection):
        raise Refused("aenqueue() needs an asynchronous connection or session; with this one, use enqueue()")
    await connection.execute(_statement(connection), row.columns)
    return Promised(row)


class Promised(Result[R]):
    """The Result of a row. It waits until a source has created the call or rejected the row, which never happens after a rollback."""

    def __init__(self, row: Row) -> None:
        self._key, self._socket = row.columns["key"], row.columns["socket"]
        self._lookup, self._inserted = row.lookup, time.time()
        self._found: Group | None = None
        self._rejection = Refused(f"the outbox row is too large: {row.size} bytes (limit {_MAX_ROW})") if row.size > _MAX_ROW else None

    def _find(self) -> str:
        age = int(1000 * (time.time() - self._inserted))
        return find_call(_client.current(), self._key, self._socket, row={**self._lookup, "age": age})

    def _look(self) -> bool:
        """Reports whether the row has a call or was rejected."""
        if self._found is None and self._rejection is None:
            try:
                self._found = Group(None, self._find())
            except NotFound:
                return False
            except Refused as error:
                if error._kind not in ("INVALID", "CONFLICT"):
                    raise
                self._rejection = error
        return True

    def _appear(self, timeout: float | None = None) -> Group:
        until, pause = float("inf") if timeout is None else time.monotonic() + timeout, _FIRST_PAUSE
        while not self._look():
            if time.monotonic() >= until:
                raise Timeout(f"the outbox row with the key {self._key} has no call after {timeout:g} s; check that it was committed, and run: flowcli ls sources")
            with _worker.lent_cpu(blocks=True):
                time.sleep(max(0.0, min(pause, until - time.monotonic())))
            pause = min(2 * pause, _LAST_PAUSE)
        if self._rejection is not None:
            raise self._rejection
        assert self._found is not None
        return self._found

    async def _appear_async(self) -> None:
        pause = _FIRST_PAUSE
        while self._found is None and not await asyncio.to_thread(self._look):
            await asyncio.sleep(pause)
            pause = min(2 * pause, _LAST_PAUSE)

    @property
    def _group(self) -> Group:  # type: ignore[override]
        return self._appear()

    def _is_settled(self) -> bool:
        return self._found is not None and super()._is_settled()

    def _wait(self, timeout: float | None, moving: LiveTree | None) -> None:
        began = time.monotonic()
        self._appear(timeout)
        super()._wait(None if timeout is None else max(timeout - (time.monotonic() - began), 0.001), moving)

    def done(self) -> bool:
        return self._look() and (self._rejection is not None or super().done())

    def exception(self, timeout: float | str | timedelta | None = None) -> FlowError | None:
        try:
            return super().exception(timeout)
        except Refused as error:
            if error is not self._rejection:
                raise
            return error

    def __await__(self) -> Generator[Any, None, R]:
        yield from self._appear_async().__await__()
        return (yield from super().__await__())

    async def __aiter__(self) -> AsyncIterator[Any]:
        await self._appear_async()
        async for item in super().__aiter__():
            yield item

    def __repr__(self) -> str:
        return f"Result(key={self._key!r}, socket={self._socket!r})"
