"""A Celery result backend that stores results and chord counters in the network."""

from __future__ import annotations

import logging
import os
import time
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any, Callable

from celery import exceptions, states
from celery.backends.base import KeyValueStoreBackend
from celery.canvas import maybe_signature
from celery.result import GroupResult, allow_join_result

from .. import _worker
from .._calls import _dispatch
from .._transport import _client
from ..errors import FlowError, Full, Unreachable
from . import _cancellation, _messages
from ._pending import Checks
from ._prefetch import Prefetcher
from ._store import Store

_PAGE = 64  # completed members that a chord's counter holds before they move to a page
_FIRST_POLL = 0.005  # seconds

# A chord's counter has these attributes, and one more for each completed member, named _MEMBER plus the task's ID. A
# member's value is a list of its index and, if its result is small, the encoded result.
_NEW_COUNTER: dict[str, Any] = {"size": None, "added": [], "pages": 0}
_FULL_COUNTER = len(_NEW_COUNTER) + _PAGE  # attributes
_MEMBER = "#"
_SMALL_RESULT = 256  # characters

log = logging.getLogger("elasticcode")


@dataclass
class _Part:
    """A completed member of a chord that is being added to the chord's counter."""

    name: str
    member: list[Any]
    maybe_counted: bool  # an earlier attempt or request may have added it
    counter: dict[str, Any] | None = None  # set once it has been added


class Backend(KeyValueStoreBackend):
    """The value of Celery's setting `result_backend`. The processor that serves the default queue holds the results."""

    key_t = str
    supports_autoexpire = True  # the store's socket has result_expires as its setting
    supports_native_join = True

    def __init__(self, *args: Any, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        self._prefix = _messages.prefix_of(self.app.conf.broker_transport_options)
        self._store = Store(self._prefix + _messages.STORE)
        self._checks = Checks()
        self._waiting = False  # wait_for() is running
        self._prefetcher = Prefetcher(self._store, self.get_key_for_task)
        self._last_stored = ("", "")  # a task ID and its state
        self._last_counter = ("", "", 0)  # a chord's group ID, and its counter's tag and number of pages

    def as_uri(self, include_password: bool = False) -> str:
        return "elasticcode://"

    def exception_safe_to_retry(self, exc: BaseException) -> bool:
        return isinstance(exc, (Unreachable, Full))

    def get(self, key: str) -> str | bytes | None:
        return self._store.get(key)

    def mget(self, keys: Iterable[str]) -> list[str | bytes | None]:
        self._prefetcher.end_scan()
        keys = list(keys)
        values = self._store.get_all(keys)
        for key, value in zip(keys, values):
            if key.startswith(self.task_keyprefix) and not (value and self.decode(value)["status"] in states.READY_STATES):
                self._check_call(key[len(self.task_keyprefix) :])
        return values

    def set(self, key: str, value: str | bytes) -> None:
        self._store.set(key, value)

    def delete(self, key: str) -> None:
        self._store.delete(key)

    def on_task_call(self, producer: Any, task_id: str) -> None:
        self._prefetcher.published(task_id)
        self._checks.skip(task_id)

    def add_pending_result(self, result: Any, weak: bool = False) -> Any:
        self._prefetcher.expect(result.id, id(result) if weak else 0)  # Celery refers weakly to the members of a group
        return result

    def remove_pending_result(self, result: Any) -> Any:
        self._prefetcher.release(result.id, id(result))
        return result

    def _forget(self, task_id: str) -> None:
        self._prefetcher.discard(task_id)
        super()._forget(task_id)

    def _get_task_meta_for(self, task_id: str) -> Any:
        if not (self._waiting or os.environ.get("FLOW_CALL")):  # a web request that reads a state must not hang
            self._store.retry_timeout = _dispatch.ENQUEUE_TIMEOUT
        try:
            stored = self._prefetcher.get(task_id, is_final=lambda value: self.decode(value)["status"] == states.SUCCESS)
        finally:
            self._store.retry_timeout = _client.RETRY_TIMEOUT
        meta = self.decode_result(stored) if stored else {"status": states.PENDING, "result": None}
        if meta["status"] not in states.READY_STATES:
            self._check_call(task_id)
        return meta

    def _check_call(self, task_id: str) -> None:
        """Occasionally checks whether an unfinished task was cancelled without Celery, as with `flowcli task cancel`."""
        if self._checks.take(task_id):
            try:
                _cancellation.report_if_ended(self._prefix, task_id)
            except FlowError as error:  # the state that was read is still valid
                log.debug("cannot check the calls of task %s: %s", task_id, error)

    def _store_result(self, task_id: str, result: Any, state: str, traceback: Any = None, request: Any = None, part: _Part | None = None, **kwargs: Any) -> Any:
        meta = {**self._get_result_meta(result=result, state=state, traceback=traceback, request=request), "task_id": str(task_id)}
        key, encoded = self.get_key_for_task(task_id), self.encode(meta)
        # A task's first write needs no read. The others use compare-and-set, because two attempts can write concurrently.
        first = task_id != self._last_stored[0] and not getattr(request, "retries", 0)
        done = first and (self._create_member(key, encoded, request.group, part) if part else self._store.set(key, encoded, tag=""))
        while not done:
            stored, tag = self._store.get_with_tag(key)
            done = (stored is not None and _is_kept(self.decode(stored)["status"], state)) or self._store.set(key, encoded, tag)
        self._last_stored = task_id, state
        self._prefetcher.discard(task_id)
        return result

    def wait_for(self, task_id: str, timeout: float | None = None, interval: float = 0.5, no_ack: bool = True, on_interval: Callable[[], None] | None = None) -> Any:
        """Polls for a result, quickly at first, and then every `interval` seconds.

        `on_interval` reads the results of all parent tasks, such as a chord's header, so the quick polls skip it.
        """
        self._ensure_not_eager()
        waiting, self._waiting = self._waiting, True
        try:
            return self._poll(task_id, timeout, interval, on_interval)
        finally:
            self._waiting = waiting

    def _poll(self, task_id: str, timeout: float | None, interval: float, on_interval: Callable[[], None] | None) -> Any:
        began, reported, interval = time.monotonic(), 0.0, interval or 0.5
        self._prefetcher.end_scan()
        while (meta := self.get_task_meta(task_id))["status"] not in states.READY_STATES:
            waited = time.monotonic() - began
            expired = timeout is not None and waited >= timeout
            if on_interval and (expired or waited - reported >= interval):
                reported = waited
                on_interval()
            if expired:
                raise exceptions.TimeoutError("The operation timed out.")
            with _worker.lent_cpu(blocks=True):
                time.sleep(min(interval, max(_FIRST_POLL + waited / 4, self._prefetcher.backlog()), timeout - waited if timeout else 0.5))
            self._prefetcher.drop_missing()
        if on_interval and meta["status"] != states.SUCCESS:
            on_interval()  # raises a parent's error, which takes precedence
        return meta

    # Chords. The counter lists its members, so a task that runs again after a lost node counts once.

    def apply_chord(self, header_result_args: Any, body: Any, **kwargs: Any) -> None:
        group_id, results = header_result_args[:2]
        if not _messages.is_repeated():
            self._store.write(self.get_key_for_chord(group_id), _NEW_COUNTER)  # also resets a frozen chord that is applied again
        # Only nested results need the group's structure. A lazy header must not be consumed here.
        if type(results) in (list, tuple) and any(isinstance(result, GroupResult) for result in results):
            self.app.GroupResult(*header_result_args).save(backend=self)

    def set_chord_size(self, group_id: str, chord_size: int) -> None:
        self._update_counter(group_id, lambda counter: {**counter, "size": chord_size})

    def add_to_chord(self, group_id: str, result: Any) -> None:
        self._update_counter(group_id, lambda counter: {**counter, "added": sorted({*counter["added"], result.id})})

    def mark_as_done(self, task_id: str, result: Any, request: Any = None, store_result: bool = True, state: str = states.SUCCESS) -> None:
        if not (request and request.chord and request.group and request.id == task_id and state == states.SUCCESS):
            super().mark_as_done(task_id, result, request, store_result, state)
            return
        part = self._part(request, state, result)
        self.store_result(task_id, result, state, request=request, part=part)  # the body also needs an ignored result
        self.on_chord_part_return(request, state, result, part=part)

    def _part(self, request: Any, state: str, result: Any) -> _Part:
        member = [request.group_index]
        if state == states.SUCCESS and isinstance(encoded := self.encode(result), str) and len(encoded) <= _SMALL_RESULT:
            member.append(encoded)
        return _Part(_MEMBER + request.id, member, bool(_messages.is_repeated() or (request.delivery_info or {}).get("redelivered")))

    def _create_member(self, key: str, encoded: str | bytes, group_id: str, part: _Part) -> bool:
        """Stores a member's result unless it has one, and reports whether it did. If possible, the same write counts it."""
        if part.maybe_counted:
            return self._store.set(key, encoded, tag="")
        part.maybe_counted = True  # the response may get lost
        part.counter = self._store.add_and_create(self.get_key_for_chord(group_id), part.name, part.member, _FULL_COUNTER, key, encoded)
        if part.counter:
            return True
        created = self._store.set(key, encoded, tag="")
        part.maybe_counted = not created  # if there was no result, the first write had no effect
        return created

    def on_chord_part_return(self, request: Any, state: str, result: Any, part: _Part | None = None, **kwargs: Any) -> None:
        task_id, group_id = request.id, request.group
        if not task_id or not group_id:
            return
        if self._last_stored != (task_id, state) and self.get_state(task_id) not in states.READY_STATES:
            self.store_result(task_id, result, state, request=request)  # the task ignores its result, but the body needs it
        part = part or self._part(request, state, result)
        counter = part.counter or self._count(group_id, part.name, part.member, part.maybe_counted)
        members = _members_in(counter)
        complete = counter["size"] is not None and counter["pages"] * _PAGE + len(members) == counter["size"] + len(counter["added"])
        if complete and [*members][-1] == part.name:
            self._run_body(maybe_signature(request.chord, app=self.app), group_id, counter)

    def _count(self, group_id: str, name: str, member: list[Any], maybe_counted: bool) -> dict[str, Any]:
        """Adds a member to a chord's counter unless it was counted before, and returns the counter."""
        key, limit = self.get_key_for_chord(group_id), _FULL_COUNTER
        checked = 0 if maybe_counted else None  # the number of pages that cannot contain this task
        last_group, tag, pages = self._last_counter
        if last_group == group_id and not maybe_counted:
            if counter := self._store.add(key, name, member, tag, limit):
                return counter
            checked = pages  # if a response was lost, the member may have been added and moved to a page
        while True:
            counter, tag = self._store.read(key)
            counter = counter or _NEW_COUNTER
            if name in self._members(group_id, counter, counter["pages"] if checked is None else checked):
                return counter
            checked, members = counter["pages"], _members_in(counter)
            if tag and len(members) < _PAGE:
                self._last_counter = group_id, tag, checked
                if counter := self._store.add(key, name, member, tag, limit):
                    return counter
                continue
            if members:  # a full page never changes, so every writer stores the same one
                self._store.write(self.get_key_for_chord(group_id, f".{checked}"), members)
                counter = {"size": counter["size"], "added": counter["added"], "pages": checked + 1}
            if self._store.write(key, counter := {**counter, name: member}, tag):
                return counter

    def _update_counter(self, group_id: str, change: Callable[[dict[str, Any]], dict[str, Any]]) -> dict[str, Any]:
        """Applies an idempotent change to a chord's counter with compare-and-set, and returns the counter."""
        key = self.get_key_for_chord(group_id)
        while True:
            counter, tag = self._store.read(key)
            changed = change(counter or _NEW_COUNTER)
            if changed == counter or self._store.write(key, changed, tag):
                return changed

    def _members(self, group_id: str, counter: dict[str, Any], first_page: int = 0) -> dict[str, list[Any]]:
        """Returns the completed members, from a page on."""
        pages = [self._store.read(self.get_key_for_chord(group_id, f".{page}"))[0] for page in range(first_page, counter["pages"])]
        return {name: member for page in (*pages, counter) for name, member in _members_in(page).items()}

    def _run_body(self, body: Any, group_id: str, counter: dict[str, Any]) -> None:
        try:
            body.delay(self._header_results(group_id, counter))
        except Exception as error:
            log.exception("chord %s failed", group_id)
            failure = error
            if not isinstance(error, exceptions.ChordError):
                failure = exceptions.ChordError(f"Join error: {error!r}")
                failure.__cause__ = error
            self.chord_error_from_stack(body, failure)

    def _header_results(self, group_id: str, counter: dict[str, Any]) -> list[Any]:
        if (nested := GroupResult.restore(group_id, backend=self, app=self.app)) is not None:
            with allow_join_result():
                return list(nested.join_native(timeout=self.app.conf.result_chord_join_timeout, propagate=True))
        members, values = self._members(group_id, counter), []
        if len(members) < counter["size"]:
            raise exceptions.ChordError(f"Some results of chord {group_id} expired before the chord finished; increase result_expires")
        for name, (_, *small) in sorted(members.items(), key=lambda item: len(members) if item[1][0] is None else item[1][0]):
            if small:
                values.append(self.decode(small[0]))
                continue
            task_id = name[len(_MEMBER) :]
            meta = self.get_task_meta(task_id, cache=False)
            if meta["status"] in states.PROPAGATE_STATES:
                raise exceptions.ChordError(f"Dependency {task_id} raised {meta['result']!r}") from meta["result"]
            if meta["status"] != states.SUCCESS:
                raise exceptions.ChordError(f"The chord needs the result of task {task_id}, but that result has expired or was deleted with forget()")
            values.append(meta["result"])
        return values


def _is_kept(stored: str, new: str) -> bool:
    """Reports whether a task's stored state takes precedence over a new one.

    As in Celery, nothing replaces a success. Celery also publishes a retry before it stores the state RETRY, so the next
    attempt may have ended by then.
    """
    return bool(stored == states.SUCCESS or (new == states.RETRY and stored in states.READY_STATES))


def _members_in(state: dict[str, Any]) -> dict[str, list[Any]]:
    """Returns the members in a counter or page, in the order in which they completed."""
    return {name: member for name, member in state.items() if name.startswith(_MEMBER)}
