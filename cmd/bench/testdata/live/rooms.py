"""The class of the benchmark 'live actors'."""

import uuid

from elasticcode import actor, readonly, this_call


@actor
class Room:
    changes: int = 0

    def change(self):
        self.changes += 1

    @readonly
    def view(self):
        return {"run": uuid.uuid4().hex}

    @readonly
    def hand(self):
        return {"run": f"{this_call().subject} {self.changes}"}
