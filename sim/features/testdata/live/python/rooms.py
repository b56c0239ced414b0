import asyncio
import contextvars
import copy
import pickle
import threading
import uuid

from elasticcode import Actor, Refused, StoredMap, actor, bind_call, on_connect, on_disconnect, readonly, scoped_token, task, this_call


def _in_thread(code):
    found = []
    thread = threading.Thread(target=lambda: found.append(code()))
    thread.start()
    thread.join()
    return found[0]


def _refuses_tag():
    try:
        this_call().set_tags(subject="ada")
    except Refused:
        return "bob"
    return "ada"


def _fail_with_subject():
    if this_call().subject != "ada":
        raise KeyError("bob")
    return "ada"


@actor
class Room:
    notes: StoredMap[str, str]

    def __init__(self):
        self.events: list[str] = []
        self._first_call = this_call()

    @on_connect
    def joined(self, subject: str) -> None:
        self.events.append("+" + subject + this_call().subject)

    @on_disconnect
    def left(self, subject: str) -> None:
        self.events.append("-" + subject)

    def touch(self) -> None:
        self.events.append(".")

    @readonly
    def view(self) -> str:
        return " ".join(self.events) + "/" + " ".join(visit["subject"] for visit in this_call().visits()) + self.notes.get("none", "")

    @readonly
    async def who(self, way: str) -> str:
        if way == "task":
            return await asyncio.create_task(asyncio.to_thread(lambda: this_call().subject))
        return {
            "nothing": lambda: this_call().actor_id + str(uuid.uuid4()),
            "other actor": lambda: Actor(Room, "other").view.read(),
            "subject": lambda: this_call().subject,
            "tags": lambda: this_call().tags.get("subject", ""),
            "set tag": _refuses_tag,
            "failure": _fail_with_subject,
            "constructor": lambda: self._first_call.subject,
            "pickle": lambda: pickle.loads(pickle.dumps(this_call())).tags.get("subject", ""),
            "copy": lambda: copy.copy(this_call()).tags.get("subject", ""),
            "context": lambda: _in_thread((lambda context: lambda: context.run(lambda: this_call().subject))(contextvars.copy_context())),
            "bound": lambda: _in_thread(bind_call(lambda: this_call().tags.get("subject", ""))),
        }[way]()


@task
def token(subject: str) -> str:
    return scoped_token(Actor(Room, "lobby"), methods=["view", "who"], visit=True, presence=True, subject=subject)


@task
def metrics() -> str:
    return scoped_token(metrics={"sockets": ["rooms.token"]})


@task
def follow() -> list[str]:
    room = Actor(Room, "backend")
    views = room.view.live()
    first = next(views)
    room.touch()
    return [first, next(views)]
