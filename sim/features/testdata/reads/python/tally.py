from elasticcode import Actor, StoredMap, actor, readonly, task


@actor
class Tally:
    counts: StoredMap[str, int]

    def put(self, n):
        self.counts["n"] = n

    @readonly
    def count(self):
        return self.counts["n"]


@task
def read():
    return Actor(Tally, "ada").count.read()
