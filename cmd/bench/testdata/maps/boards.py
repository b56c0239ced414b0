"""Actors with many entries, for the benchmark 'stored maps'."""

import random

from elasticcode import StoredMap, actor, readonly, this_call


@actor
class Board:
    """Its ID is its number of entries."""

    filled: int = 0
    scores: StoredMap[int, int]

    def fill(self) -> None:
        for key in range(self.filled, self.filled + 1000):
            self.scores[key] = key
        self.filled += 1000

    def update(self) -> None:
        self.scores[random.randrange(self.filled)] += 1

    @readonly
    def top(self) -> list[tuple[int, int]]:
        return list(self.scores.range(reverse=True, limit=10))


@actor
class Plain:
    scores: dict[str, int]

    def __init__(self) -> None:
        self.scores = {str(key): key for key in range(int(this_call().actor_id))}

    def update(self) -> None:
        self.scores[str(random.randrange(len(self.scores)))] += 1
