"""Submitted calls that are not durable yet. They are sent in order for each lane, with one request in flight.

A shard that does not respond must not delay the others. So the groups for which a node names their shard are *parked*
in a lane for that shard, or get a new key. Both kinds leave their lane in order, and have requests of their own.
"""

from __future__ import annotations

import math
import threading
import time
import weakref
from collections import deque
from collections.abc import Mapping
from contextlib import nullcontext
from functools import partial
from itertools import islice
from typing import Any, Callable, Optional

from .._transport import _client, _keywords, _policy
from .._transport._client import Network, Request
from .._transport._encoding import UPLOADS
from ..errors import FlowError, Full, Refused, Unreachable
from ._failures import Failures
from ._group import EMPTY, NO_DATA, Group, Listener, notify, take_all
from ._loop import Exchange, Loop, Outcome, as_flow_error

MAX_CALLS = 100_000  # in the outbox
MAX_BYTES = 64 << 20
_MAX_ITEMS = 4096  # in one request, and calls in one batch
_MAX_REQUEST_BYTES = 512 << 10  # a node accepts batches of 768 KiB in its own encoding
_SEND_TIMEOUT = 5.0  # seconds that a node may take for a request, plus one for each MiB
_SPLIT_AFTER = 5.0  # seconds without space for a whole batch, after which its calls are sent one by one
_GRACE = 0.5  # seconds that an expired call waits for a response, which can prove that a full mailbox rejected it
WAITS_FOR_ROOM = "waits for room"  # marks a request that is retried while its actor is full; it is not sent
_REKEYED = ""  # the shard of a lane whose groups have new keys

ACTOR_CLASSES: set[str] = set()  # the names of those for which this process has created a handle


_Channel = tuple[Network, Optional[str]]  # lanes that share their requests


def lane_of(socket: str) -> str:
    """Returns the name of a socket's lane. The methods of an actor class share one.

    A plain Socket can name a method too, so any name like module.Class.method counts as one.
    """
    owner = socket.rpartition(".")[0]
    module, _, name = owner.rpartition(".")
    return owner if owner in ACTOR_CLASSES or module and name[:1].isupper() else socket


class Lane:
    """The unsent groups for one socket or actor class, or all unsent workflows."""

    def __init__(self, network: Network, name: str, shard: str | None) -> None:
        self.network, self.name = network, name
        self.shard = shard  # None for new groups, or else _REKEYED or the shard that they are parked for
        self.channel: _Channel = network, shard if not shard else "parked"
        self.groups: deque[Group] = deque()
        # The newest group for each socket: of each thread, of each owner, and of anyone (None).
        self.last: dict[tuple[int | str | None, str], Group] = {}
        self.moved = 0.0  # when a node last responded without delaying the lane
        self.error: FlowError | None = None  # why the lane is paused
        self.window = _MAX_ITEMS  # groups in its next request
        self.failing_since = self.resume_at = self.pause = 0.0


class Outbox:
    """Callers of add(), has_space(), newest(), set_aside(), has_parked(), time_left() and abandon() hold the lock.

    The other methods run on the I/O thread.
    """

    def __init__(self, mux: object, lock: threading.RLock, failures: Failures, accepted: Callable[[Group], None]) -> None:
        self.lanes: dict[tuple[Network, str, str | None], Lane] = {}
        self.calls = self.bytes = 0
        self.on_progress: list[Listener] = []
        self._mux, self._lock, self._failures, self._accepted = mux, lock, failures, accepted
        self._sending: set[_Channel] = set()
        self._by_shard: set[Network] = set()  # their last response for new groups has named a shard
        self._skip = 0  # parked groups try each node in turn, because one may be cut off from their shard
        self._thread = threading.local()  # `latest` is a weak reference to the thread's newest group

    def has_space(self, size: int) -> bool:
        return self.calls < MAX_CALLS and self.bytes + size <= MAX_BYTES or not self.lanes

    def add(self, network: Network, request: Mapping[str, Any], data: str | None, size: int, parent: str, owner: str) -> tuple[Group, int]:
        """Queues a call, in the lane's open batch if it fits there. Returns its group and index."""
        socket = request.get("socket", "")
        lane = self._lane(network, lane_of(socket))
        group = lane.groups[-1] if lane.groups else None
        fits = group is not None and not group.sealed and len(group.data) < _MAX_ITEMS and group.size + size <= _MAX_REQUEST_BYTES
        fits = fits and lane.name not in network._spread_classes
        if group is not None and ("priority" in request or "policy" in request):
            fits = fits and _option_types(group.request) == _option_types(request)
        if group is None or not (fits and group.request == request and group.owner == owner and group.parent == parent):
            group = Group(network)
            group.mux, group.lane = self._mux, lane.name
            group.request, group.parent, group.owner, group.queued = request, parent, owner, time.monotonic()
            group.key, group.new_keys = request.get("key") or _client.new_key(), 0 if request.get("key") else _client.MAX_NEW_KEYS
            group.sealed = "key" in request or "workflow" in request or "positional" in request  # these fit in no batch
            if UPLOADS in request:
                group.sealed, group.uploading = True, bool(request[UPLOADS].contents)
            group.data = [] if data is None else [data]
            lane.groups.append(group)
            lane.last[owner, socket] = lane.last[None, socket] = group
            self._link(group)
        elif data is not None:
            group.data.append(data)
        lane.last[threading.get_ident(), socket] = group
        group.size += size
        self.calls += 1
        self.bytes += size
        return group, len(group.data) - 1 if group.data else 0

    def _link(self, group: Group) -> None:
        """Records that a group follows the thread's previous one, without keeping either alive."""
        before = getattr(self._thread, "latest", None)
        latest = self._thread.latest = weakref.ref(group)
        if before is not None and (previous := before()) is not None:
            previous.following = latest

    def adopt(self, group: Group) -> None:
        """Queues a sealed group that this process inherited."""
        assert group.network is not None
        group.queued, group.shard = time.monotonic(), None
        lane = self._lane(group.network, group.lane)
        lane.groups.append(group)
        lane.last[None, group.request.get("socket", "")] = group
        self.calls += group.count
        self.bytes += group.size

    def _lane(self, network: Network, name: str, shard: str | None = None) -> Lane:
        return self.lanes.get((network, name, shard)) or self.lanes.setdefault((network, name, shard), Lane(network, name, shard))

    def newest(self, *sources: int | str | None) -> list[tuple[Lane, Group]]:
        """Returns the last group for each socket from the given threads or owners. A socket's groups complete or are set aside in order."""
        return [(lane, group) for lane in self.lanes.values() for (source, _), group in lane.last.items() if source in sources]

    def set_aside(self) -> list[Group]:
        """Returns the groups that are parked or have a new key."""
        return [group for lane in self.lanes.values() if lane.shard is not None for group in lane.groups]

    def has_parked(self, network: Network, socket: str) -> bool:
        """Reports whether a new call to a socket could overtake a parked one, unless it goes through the outbox."""
        return any(shard and other is network and name == lane_of(socket) for other, name, shard in self.lanes)

    def time_left(self, group: Group) -> float:
        """Returns the seconds until a group with a timeout expires. Time in a lane that advances does not count."""
        assert group.network is not None
        lane = self.lanes.get((group.network, group.lane, group.shard))
        if lane is None or group.first or group.error is not None:
            return 0.0
        grace = _GRACE if group.sending and isinstance(lane.error, Full) else 0.0
        return max(group.queued, lane.moved) + group.timeout + grace - time.monotonic()

    def abandon(self, group: Group) -> FlowError:
        """Stops sending an unfinished group, and returns the error for its caller.

        The group keeps its position, because others may wait for it to learn that earlier groups are durable.
        """
        assert group.network is not None
        group.abandoned = True
        return _expiry_error(group, group.timeout, self._lane(group.network, group.lane, group.shard).error)

    def before_fork(self) -> None:
        """Fixes the content and key of every group, because the child may send it too."""
        for lane in self.lanes.values():
            for group in lane.groups:
                group.seal()
                group.uncertain = group.forked = True

    def uploaded(self, group: Group, outcome: tuple[Mapping[str, Any], str | None] | FlowError) -> None:
        """Ends a group's wait for its uploads, with its final fields and data or with an error."""
        assert group.network is not None
        if group.error is not None:
            return
        if isinstance(outcome, FlowError):
            self._fail(self._lane(group.network, group.lane), group, outcome)
            return
        with self._lock:
            group.request, group.data = outcome[0], [] if outcome[1] is None else [outcome[1]]
            group.uploading, group.queued = False, time.monotonic()

    def send(self, loop: Loop) -> None:
        """Starts a request for each channel that has none in flight."""
        if not self.lanes:
            return
        self._drop_abandoned()
        with self._lock:
            due = {channel: self._select(channel) for channel in {lane.channel for lane in self.lanes.values()} - self._sending}
        for channel, items in due.items():
            if not items:
                continue
            try:
                request = _request(channel[0], [group for _, group in items], self._shard_fields(items[0][0]), self._skip if items[0][0].shard else None)
            except Exception as error:  # such as an option that is not JSON
                for _, group in items:
                    group.sending = False
                self._reject_request(items, error if isinstance(error, FlowError) else Refused(str(as_flow_error(error))))
                loop.wake()
                continue
            self._sending.add(channel)
            Exchange(loop, request, partial(self._completed, loop, request, items, time.monotonic())).start()

    def _shard_fields(self, lane: Lane) -> dict[str, Any]:
        """Returns the fields that keep a lane's request from waiting for a lost shard, or from overtaking its parked groups."""
        if lane.shard is not None:
            return {"byShard": True}
        with self._lock:
            parked = sorted({shard for network, _, shard in self.lanes if shard and network is lane.network})
        return {"parkedShards": parked} if parked else {"byShard": True} if lane.network in self._by_shard else {}

    def _drop_abandoned(self) -> None:
        with self._lock:
            lanes = list(self.lanes.values())
        for lane in lanes:
            while lane.groups and lane.groups[0].abandoned and not lane.groups[0].sending:
                self._fail(lane, lane.groups[0], Unreachable("the caller stopped waiting before the call was accepted"))

    def _select(self, channel: _Channel) -> list[tuple[Lane, Group]]:
        items: list[tuple[Lane, Group]] = []
        now, size = time.monotonic(), 0
        for name, lane in list(self.lanes.items()):
            if not lane.groups:  # KeyboardInterrupt ended add() halfway
                del self.lanes[name]
            if lane.channel != channel or lane.resume_at > now:
                continue
            lane.window = min(2 * lane.window, _MAX_ITEMS)
            window = 1 if lane.error and lane.shard is None else lane.window  # any parked group may get a new key
            for group in islice((group for group in lane.groups if not group.abandoned), window):
                if group.uploading:
                    break
                size += group.size
                if items and (len(items) == _MAX_ITEMS or size > _MAX_REQUEST_BYTES or not _may_share_request(items[0][1], group)):
                    return items
                group.seal()
                group.sending = True
                if not items or items[-1][0] is not lane:
                    self.lanes[name] = self.lanes.pop(name)  # other lanes come first next time
                items.append((lane, group))
        return items

    def _completed(self, loop: Loop, request: Request, items: list[tuple[Lane, Group]], started: float, outcome: Outcome) -> None:
        self._sending.discard(items[0][0].channel)
        uncertain, shards = request.uncertain, {}
        try:
            results = outcome if isinstance(outcome, FlowError) else _results(request, outcome, len(items))
            shards = {} if isinstance(outcome, FlowError) else {at: str(r["shard"]) for at, r in enumerate(outcome["results"]) if "shard" in r}
        except (LookupError, TypeError, ValueError, AttributeError):
            results, uncertain = Unreachable("the node sent a malformed response to the submitted calls"), True
        for _, group in items if uncertain else ():
            group.uncertain = True
        try:
            if isinstance(results, FlowError):
                self._handle_failure(loop, items, results, started)
            else:
                self._note_shards(request, items[0][0], results, shards)
                self._apply(loop, *self._divert(loop, items, results, shards, started), started)
        finally:
            for _, group in items:  # last, so that abandon() never takes an accepted group for a rejected one
                group.sending = False

    def _handle_failure(self, loop: Loop, items: list[tuple[Lane, Group]], error: FlowError, started: float) -> None:
        if isinstance(error, (Unreachable, Full)):
            with self._lock:
                lanes = [lane for lane in self.lanes.values() if lane.channel == items[0][0].channel]
            for lane in lanes if isinstance(error, Unreachable) else {lane for lane, _ in items}:
                self._hold(loop, lane, error, started)
        else:
            self._reject_request(items, error)

    def _note_shards(self, request: Request, lane: Lane, results: list[str | FlowError | None], shards: Mapping[int, str]) -> None:
        """Prepares the next request of a lane's channel."""
        if lane.shard is None:
            (self._by_shard.add if shards else self._by_shard.discard)(lane.network)
        elif lane.shard and any(isinstance(result, str) for result in results):
            self._skip = 0
            request.prefer_node()
        elif lane.shard:
            self._skip += 1

    def _divert(
        self, loop: Loop, items: list[tuple[Lane, Group]], results: list[str | FlowError | None], shards: Mapping[int, str], started: float
    ) -> tuple[list[tuple[Lane, Group]], list[str | FlowError | None]]:
        """Parks the groups whose shard is named, or gives them new keys. Returns the other items and their results."""
        if not shards:
            return items, results
        diverted: set[int] = set()
        held: dict[Lane, FlowError] = {}
        with self._lock:
            for at, shard in shards.items():
                (lane, group), error = items[at], results[at]
                if isinstance(error, FlowError) and error._code == _client.KEY_IN_LOST_SHARD and group.new_keys and not group.uncertain:
                    group.key, group.new_keys = _client.new_key(), group.new_keys - 1
                    self._move(lane, group, _REKEYED)
                elif lane.shard:  # it is parked already
                    continue
                else:
                    parked = self._move(lane, group, shard)
                    if isinstance(error, FlowError):
                        group.uncertain |= _is_uncertain(error)
                        held[parked] = error
                diverted.add(at)
            listeners, self.on_progress = self.on_progress, []
        notify(listeners)
        for lane, cause in held.items():
            if lane.error is None:  # otherwise its own requests pause it
                self._hold(loop, lane, cause, started)
        return [item for at, item in enumerate(items) if at not in diverted], [result for at, result in enumerate(results) if at not in diverted]

    def _move(self, lane: Lane, group: Group, shard: str) -> Lane:
        """Appends a group to the lane for a shard, and returns that lane. The caller holds the lock."""
        to = self._lane(lane.network, lane.name, shard)
        if to is not lane:
            to.moved = to.moved or lane.moved
            lane.groups.remove(group)
            to.groups.append(group)
            group.shard = shard
        if not lane.shard:
            lane.error = None
        if not lane.groups:
            del self.lanes[lane.network, lane.name, lane.shard]
        return to

    def _apply(self, loop: Loop, items: list[tuple[Lane, Group]], results: list[str | FlowError | None], started: float) -> None:
        if not items:
            return
        self._note_progress(items, results)
        listeners: list[Listener] = []
        held: dict[Lane, FlowError] = {}
        unbatched: dict[Lane, tuple[Group, FlowError]] = {}  # rejected last, because that replaces other groups
        # Taking turns with a submitting thread for each group is slow. But a rejection notifies listeners, so it must not hold the lock.
        with self._lock if set(map(type, results)) == {str} else nullcontext():
            for (lane, group), result in zip(items, results):
                if isinstance(result, str):
                    listeners += self._remove(lane, group, result)
                elif isinstance(result, Full) and result._actor_full and not group.uncertain and WAITS_FOR_ROOM not in group.request:
                    lane.window, lane.moved = 1, time.monotonic()  # a node skips the rest of a lane after each such call
                    self._reject(lane, group, result)
                elif isinstance(result, (Unreachable, Full)):
                    group.uncertain |= _is_uncertain(result)
                    held[lane] = result
                elif result is not None and _is_spread_class(group, result):
                    unbatched.setdefault(lane, (group, result))
                elif result is not None:
                    self._reject(lane, group, result)
        for lane, (group, error) in unbatched.items():
            self._reject(lane, group, error)
        notify(listeners)
        for lane, error in held.items():
            self._hold(loop, lane, error, started)

    def _note_progress(self, items: list[tuple[Lane, Group]], results: list[str | FlowError | None]) -> None:
        """Restarts the timeouts in the lanes that a response has advanced, and in those that wait for their turn."""
        sent = {lane for lane, _ in items}
        served = {lane for (lane, _), result in zip(items, results) if result is not None}
        held = {lane for (lane, _), result in zip(items, results) if isinstance(result, (Unreachable, Full))}
        with self._lock:
            for lane in self.lanes.values():
                if lane.channel == items[0][0].channel and lane.error is None and lane not in held and (lane in served or lane not in sent):
                    lane.moved = time.monotonic()

    def _reject_request(self, items: list[tuple[Lane, Group]], error: FlowError) -> None:
        """Handles the rejection of a whole request. One bad or large item must not take the others with it."""
        for lane, group in items:
            if len(items) > 1 and isinstance(error, Refused):
                group.solo = True
            else:
                self._reject(lane, group, type(error)(*error.args))

    def _reject(self, lane: Lane, group: Group, error: FlowError) -> None:
        lane.error = None
        if _is_spread_class(group, error):
            self._stop_batching(lane, group)
        elif not (_may_concern_one_call(group, error) and self._split(lane, group)):
            self._fail(lane, group, error)

    def _stop_batching(self, lane: Lane, refused: Group) -> None:
        """Sends single calls from now on, because the actors of the lane's class are in several shards."""
        with self._lock:
            lane.network._spread_classes.add(lane.name)
            refused.uncertain = False  # the node has looked for an earlier attempt, and none can succeed any more
            for group in [group for group in lane.groups if len(group.data) > 1 and not group.abandoned]:
                group.seal()
                self._split(lane, group)  # a later batch that may have been accepted needs a refusal of its own

    def _hold(self, loop: Loop, lane: Lane, error: FlowError, started: float) -> None:
        """Pauses a lane after a temporary error, and fails the groups that have made no progress for too long."""
        now = time.monotonic()
        if lane.error is None:
            lane.failing_since, lane.pause = started, 0.005
        lane.error, lane.pause = error, min(2 * lane.pause, 1.0)
        delay = min(max(lane.pause, error._retry_after), _client.RETRY_TIMEOUT)
        lane.resume_at = now + delay
        loop.call_later(delay, loop.wake)
        while lane.groups and now - max(lane.groups[0].queued, lane.failing_since) >= (limit := max(_client.RETRY_TIMEOUT, lane.groups[0].timeout)):
            group = lane.groups[0]
            with self._lock:
                group.seal()
                group.sending = False
            self._fail(lane, group, _expiry_error(group, limit, error))
        if lane.groups and isinstance(error, Full) and now - lane.failing_since >= _client.FULL_WARNING_DELAY:
            self._failures.delayed(error)
        if lane.groups and isinstance(error, Full) and now - lane.failing_since >= _SPLIT_AFTER:
            self._split(lane, lane.groups[0])

    def _split(self, lane: Lane, group: Group) -> bool:
        """Replaces a batch that was certainly not accepted by single calls, and reports whether it could."""
        with self._lock:
            if group.count == 1 or group.uncertain:
                return False
            parts = [group.detach(index) for index in range(group.count)]
            for index, (part, data) in enumerate(zip(parts, group.data)):
                part.request, part.parent, part.owner, part.queued, part.lane = group.request, group.parent, group.owner, group.queued, group.lane
                part.key = f"{group.key}/{index}" if group.forked else _client.new_key()  # a child process must choose the same keys
                part.shard, part.new_keys = group.shard, 0 if group.forked else group.new_keys
                part.data, part.size = [data], size_of(data)
            at = lane.groups.index(group)
            lane.groups.rotate(-at)
            lane.groups.popleft()
            lane.groups.extendleft(reversed(parts))
            lane.groups.rotate(at)
            lane.last = {source: parts[-1] if last is group else last for source, last in lane.last.items()}
            group.data = []
            return True

    def _fail(self, lane: Lane, group: Group, error: FlowError) -> None:
        if not group.timeout:
            self._failures.add(group, error)  # first, so that the error is logged before the process can exit
        notify(self._remove(lane, group, error))

    def _remove(self, lane: Lane, group: Group, result: str | FlowError) -> list[Listener]:
        """Takes a group out with its first id or its error, and returns the listeners to notify."""
        with self._lock:
            lane.groups.remove(group)
            self.calls, self.bytes = self.calls - group.count, self.bytes - group.size
            if not lane.groups:
                del self.lanes[lane.network, lane.name, lane.shard]
            elif len(lane.last) > _MAX_ITEMS:
                lane.last = {source: last for source, last in lane.last.items() if not last.first and not last.error}
            listeners, self.on_progress = self.on_progress, []
            if group.on_accepted:
                listeners = take_all(group.on_accepted) + listeners
            if isinstance(result, str):
                group.first, lane.error = result, None
                self._accepted(group)
            else:
                group.error = result
                listeners += take_all(group.on_ended)
            group.data, group.request = NO_DATA, EMPTY
            return listeners


def _option_types(request: Mapping[str, Any]) -> tuple[type, ...]:
    """Returns the types of the numeric options. True and numpy's 1 equal 1, but a call with them is refused."""
    return type(request.get("priority")), *map(type, request.get("policy", EMPTY).values())


def _is_uncertain(error: FlowError) -> bool:
    """Reports whether the attempt that has failed with an item's error may have stored it."""
    return isinstance(error, Unreachable) and error._code not in _client.LOST_SHARD


def _is_spread_class(group: Group, error: FlowError) -> bool:
    """Reports whether a batch was refused because its class has several shards."""
    return group.count > 1 and error._code == "SPREAD_CLASS"


def _may_concern_one_call(group: Group, error: FlowError) -> bool:
    """Reports whether one call may have caused a batch's rejection, with its arguments, its actor, or a missing or forbidden blob."""
    return isinstance(error, Refused) or error._actor_full or any('"$flow.blob"' in text for text in group.data)


def _expiry_error(group: Group, limit: float, cause: FlowError | None) -> FlowError:
    """Returns the error for a group whose time is up. Full means that it was certainly not accepted."""
    message = f"not accepted within {limit:g} s: {cause or 'timed out'}"
    if isinstance(cause, Full) and not group.uncertain and not group.sending:
        return Full(message)
    error = Unreachable(message)
    if group.count == 1:
        error.key = group.key
    return error


def size_of(text: str) -> int:
    """Estimates the bytes that a JSON text takes in a request, without encoding it."""
    return 8 + (len(text) if text.isascii() else 3 * len(text))


def fields_of(request: Mapping[str, Any], key: str, data: str | list[str] | None) -> dict[str, Any]:
    """Returns a RunRequest, or a SubmitBatchRequest for a list of data."""
    fields = {**request, "id": key}
    fields.pop("key", None)
    fields.pop(UPLOADS, None)
    fields.pop(WAITS_FOR_ROOM, None)
    fields.pop("tracestate", None)
    if "policy" in fields:
        fields["policy"] = _policy.to_api(fields["policy"])
    if isinstance(data, str) and "\n" not in data:
        fields["data"] = data
    elif data is not None:
        fields.update(_keywords.batch_fields(data) if isinstance(data, list) else _keywords.call_fields(data))
    return fields


def trace_of(request: Mapping[str, Any]) -> bytes:
    """Returns the header lines for a request's tracestate, which a node accepts only with a traceparent header."""
    return f"Traceparent: {request['traceparent']}\r\nTracestate: {request['tracestate']}\r\n".encode() if "tracestate" in request else b""


def _may_share_request(first: Group, second: Group) -> bool:
    """Reports whether two groups can be in one Tasks/Send, whose headers apply to all its items."""
    if first.solo or second.solo:
        return False
    return "tracestate" not in first.request and "tracestate" not in second.request or trace_of(first.request) == trace_of(second.request)


def _request(network: Network, groups: list[Group], options: Mapping[str, Any] = EMPTY, skip: int | None = None) -> Request:
    transfer = sum(group.size for group in groups) / (1 << 20)
    # A silent node must leave a waiting caller time for another node.
    silence = min(group.timeout or math.inf for group in groups) / min(len(network.addresses), 2) + transfer
    wait = min(_SEND_TIMEOUT + transfer, 0.8 * silence)
    trace = trace_of(groups[0].request)
    items: list[dict[str, Any]] = []
    for group in groups:
        fields = fields_of(group.request, group.key, group.data if group.count > 1 else group.data[0] if group.data else None)
        kind = "batch" if group.count > 1 else "run"
        items.append({kind: fields, "parent": group.parent} if group.parent else {kind: fields})
        if group.blocking:
            items[-1]["blocking"] = True
    return Request(network, "Tasks/Send", {"items": items, "timeout": math.ceil(wait * 1000), **options}, wait=wait, silence=silence, retry_for=0, trace=trace, skip=skip)


def _results(request: Request, response: Mapping[str, Any], count: int) -> list[str | FlowError | None]:
    """Returns for each item its first id, its error, or None if it was skipped."""
    results = [None if r.get("skipped") else _client.item_error(request.network, r["error"], of_shard="shard" in r) if "error" in r else str(r["id"]) for r in response["results"]]
    if len(results) != count:
        raise ValueError
    return results
