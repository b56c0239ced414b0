"""Versions of one actor class, for test_stored_names.py. bank.mjs has the same ones."""

from elasticcode import Actor, StoredMap, actor, durable, find_actors, readonly, this_call


def _to_cents(dollars: int) -> int:
    if dollars < 0:
        raise ValueError("overdrawn")
    return dollars * 100


@actor
class Old:
    def __init__(self):
        self.user, self.dollars = "", 0

    def add(self, n: int) -> int:
        self.dollars += n
        return self.dollars


@actor(names={"owner": "user", "notes": "memos", "tidy": "sweep"}, convert={"cents": ("dollars", _to_cents)}, index=["owner"], run_ahead=True)
class New:
    owner: str = ""
    cents: int = 0
    notes: StoredMap[str, int]

    def add(self, n: int) -> int:
        self.cents += n
        return self.cents

    @readonly
    def show(self) -> list:
        return [self.owner, self.cents]

    @durable
    async def pay(self, n: int) -> int:
        return self.add(n)

    def plan(self) -> None:
        self.owner = "planner"
        this_call().remind(self.tidy, "1d")
        Actor(New, this_call().actor_id).tidy.submit()

    def tidy(self) -> int:
        self.notes["tidied"] = self.notes.get("tidied", 0) + 1
        return self.notes["tidied"]


@actor(names={"dollars": "mills"}, convert={"cents": ("dollars", _to_cents), "dollars": ("cents", lambda cents: cents * 10)}, run_ahead=True)
class Chained(Old):
    pass


@actor(convert={"dollars": ("cents", lambda cents: cents // 100)})
class Back(Old):
    pass


@actor
class Later:
    cents: int = 0

    def add(self, n: int) -> int:
        self.cents += n
        return self.cents

    def put(self, name: str) -> None:
        setattr(self, name, 1)


def search(owner: str) -> list:
    return [state for _, state in find_actors(New, "owner", owner)]
