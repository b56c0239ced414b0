"""The actors of test_indexes.py. index_actors.mjs has the same in JavaScript."""

from elasticcode import actor, durable, find_actors, step


@actor(index=["status", "due"], unique=["email"], run_ahead=True)
class Account:
    status: str = "open"

    def put(self, attributes):
        vars(self).update(attributes)

    @durable
    async def put_later(self, attributes):
        vars(self).update(attributes)

    def peers(self):
        return [id for id, _ in find_actors(Account, "email", self.email)]


def search(attribute, options):
    return list(find_actors(Account, attribute, options.pop("equals", ...), **options))


@durable
async def search_durably(email, in_step):
    def find():
        return [id for id, _ in find_actors(Account, "email", email)]

    return await step("find", find) if in_step else find()
