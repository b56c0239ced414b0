"""Runs turns in a worker with concurrent calls. A long replay runs in slices, so that the other calls continue."""

from __future__ import annotations

from collections import deque

from .turns import Muted, turn_slices

TYPE_CHECKING = False
if TYPE_CHECKING:
    from asyncio import AbstractEventLoop, Future
    from contextvars import Context
    from typing import Any

    from .attempts import Attempt


class SharedTurns:
    """The turns and steps of one durable call queue behind each other, so that only the first has to replay."""

    def __init__(self, loop: AbstractEventLoop, turn: Any):
        """turn is a concurrency.Turn, and each call is a concurrency.Call. That module imports this one."""
        self.loop, self.turn = loop, turn
        self.queues: dict[bytes, deque[tuple[Any, ...]]] = {}  # by the durable call's ID

    def run(self, call: Any, attempt: Attempt, context: Context) -> Future[Any]:
        step = attempt.context.get("step")
        key, ended = step["parent"].encode() if step else attempt.call, self.loop.create_future()
        if key not in self.queues:
            self.queues[key] = deque()
            self.loop.call_soon(self.run_slice, key)  # a task cannot run the tasks of another loop
        self.queues[key].append((call, attempt, context, turn_slices(attempt), ended))
        return ended

    def run_slice(self, key: bytes) -> None:
        queue = self.queues[key]
        call, attempt, context, slices, ended = queue[0]
        self.turn.call, Muted.log = call, call.log
        try:
            context.run(slices.close if ended.cancelled() else slices.__next__)
        except StopIteration as end:
            ended.set_result(end.value)
        except BaseException as error:
            if not ended.cancelled():
                ended.set_result(attempt.failed(error))
        if ended.done():
            queue.popleft()
        if queue:
            self.loop.call_soon(self.run_slice, key)
        else:
            del self.queues[key]
