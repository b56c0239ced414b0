"""Forms and runs the batches of a function with the setting `batch` in testing.local. The caller holds the scheduler's lock."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from .._durable._snoozes import snooze_in
from .._values._batches import fitting, outcomes
from .._values._declarations import declaration
from .._values._rejection import Rejected
from .._values._time import milliseconds
from ..errors import Retry
from . import _attempts, _signature
from ._failures import failure_of
from ._injection import Attempt
from ._local_calls import Scheduler
from ._payloads import Json, arguments_of, encode
from ._records import LocalCall

_DEFAULT_WAIT = 100  # milliseconds
_FULL_BYTES = 4 << 20


def fill(scheduler: Scheduler, call: LocalCall) -> None:
    """Adds a call to its batch, and starts that batch if it is due. Each member's timer leads here again."""
    settings = scheduler.settings[call.socket]
    is_last_retry = 0 < call.tries >= call.policy.get("retries", 0)
    size = 1 if is_last_retry else call.batch_limit or settings["batch"]
    key = call.socket, call.mailbox_key if settings.get("per") else ",".join(sorted(call.request.get("runTags", ()))), size, call.attempts > 0
    members = scheduler.filling[key] = [each for each in scheduler.filling.get(key, ()) if each.outcome is None]
    if call not in members:
        members.append(call)
        if len(members) < size and sum(len(str(each.request)) for each in members) < _FULL_BYTES:
            wait = 0 if call.attempts else milliseconds(settings.get("max_wait") or 0, "max_wait") or _DEFAULT_WAIT
            call.started = call.attempts > 0
            scheduler.set_timer(call, scheduler.now + 1000 * wait)
            return
    del scheduler.filling[key]
    request = {"socket": call.socket + "/batches", "tags": _shared(members, "tags"), "runTags": _shared(members, "runTags")}
    batch = scheduler.new_call({**request, "positional": [], "named": {}}, call.depth, None)
    batch.socket, batch.function, batch.members = call.socket, call.function, members
    batch.policy = {**call.policy, "retries": 0, "after_retries": "fail"}
    batch.attempts, batch.tries, batch.snoozes = members[0].attempts, members[0].tries, members[0].snoozes
    for member in members:
        member.started, member.attempts, member.deadline, member.snoozing = True, member.attempts + 1, 0, False
    run(scheduler, batch)


def _shared(members: list[LocalCall], field: str) -> list[str]:
    return sorted(set(members[0].request.get(field, ())).intersection(*(each.request.get(field, ()) for each in members)))


def run(scheduler: Scheduler, batch: LocalCall) -> None:
    """Runs an attempt of a batch. After a crash or a snooze, the same batch runs again."""
    function, types = batch.function, declaration(batch.function)

    def result_of(outcome: Any) -> bytes | BaseException:
        if isinstance(outcome, BaseException):
            return outcome
        try:
            types.check_result(outcome)
            return encode(outcome, "result", function)
        except Rejected as rejected:
            return rejected

    def body(attempt: Attempt) -> list[bytes | BaseException]:
        members = [types.read_member(*_signature.in_forms(function, *arguments_of(each.request))) for each in batch.members]

        def start() -> Any:
            with attempt.watching(function):
                return function(values) if (values := fitting(members)) else None

        return list(map(result_of, outcomes(members, _attempts.awaited(scheduler.hooks.around(function, start), attempt, function))))

    if (results := _attempts.run_attempt(scheduler, batch, body)) is not None:
        for member, result in zip(batch.members, results):
            if member.outcome is None:
                _end(scheduler, batch, member, result)
    elif batch.outcome is not None:
        _fail_all(scheduler, batch, batch.outcome["error"], (each for each in batch.members if each.outcome is None))


def _end(scheduler: Scheduler, batch: LocalCall, member: LocalCall, result: bytes | BaseException) -> None:
    if isinstance(result, bytes):
        scheduler.end(member, {"state": "finished", "result": result.decode()})
    elif isinstance(result, Rejected):
        scheduler.fail(member, failure_of(result))
    elif (snooze := snooze_in(result)) is not None:
        _attempts.snooze_call(scheduler, member, snooze)
    else:
        member.batch_limit = (len(batch.members) + 1) // 2
        _attempts.retry_or_fail(scheduler, member, failure_of(result), result.milliseconds if isinstance(result, Retry) else 0)


def _fail_all(scheduler: Scheduler, batch: LocalCall, cause: Json, members: Iterable[LocalCall]) -> None:
    """Fails an attempt of each member. Its error is final only for a member that ran alone."""
    scheduler.differences.note_failed_batch(batch, cause)
    failure = {"type": cause["type"], "bases": cause.get("bases", []), "message": f"batch {batch.id} failed; that call has the error's message and the log"}
    is_alone = len(batch.members) == 1
    for member in members:
        member.batch_limit, policy = (len(batch.members) + 1) // 2, member.policy
        if is_alone and cause["type"] == "bad_result":
            scheduler.fail(member, failure)
            continue
        member.policy = policy if is_alone else {**policy, "no_retry": []}
        _attempts.retry_or_fail(scheduler, member, failure)
        member.policy = policy
