"""The functions of test_tenants.py. Each returns the tenant that its hook has selected."""

from contextvars import ContextVar

from elasticcode import Socket, actor, around_call, durable, step, task

TENANT = ContextVar("tenant")


@around_call
def select_tenant(call):
    TENANT.set(call.tags["tenant"])
    yield


@task
def relay(order):
    return [TENANT.get(), *Socket("python.saga").run(order)]


@durable
async def saga(order):
    return [await step("read", lambda: TENANT.get()), await Socket("python.Stock.read").submit("tea"), *await Socket("nodejs.relay").submit(order)]


@actor
class Stock:
    def read(self):
        return TENANT.get()
