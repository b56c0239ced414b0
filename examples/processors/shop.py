"""A shop with actors, a durable function and a generator.

Try it with these commands:

    flowcli run shop.Cart.add ada tea 2
    flowcli run shop.Cart.checkout ada
    flowcli workflow ls
    flowcli workflow answer ID approved
"""

import asyncio
from collections.abc import Iterator

from elasticcode import Actor, actor, durable, event, readonly, task, this_call


@actor(expire="90d")
class Cart:
    """One customer's cart. Its public attributes are stored."""

    def __init__(self) -> None:
        self.items: dict[str, int] = {}

    def add(self, sku: str, n: int = 1) -> int:
        self.items[sku] = self.items.get(sku, 0) + n
        this_call().remind(self.clear, after="7d")
        return self.items[sku]

    @readonly
    def count(self) -> int:
        return sum(self.items.values())

    def checkout(self) -> None:
        """Empties the cart and starts the order. Either both happen or neither does."""
        fulfil.submit(this_call().actor_id, self.items)
        self.clear()

    def clear(self) -> None:
        this_call().delete_state()


@actor
class Stock:
    """The stock of one product."""

    def __init__(self) -> None:
        self.left = 10

    def take(self, n: int) -> None:
        if n > self.left:
            raise ValueError(f"only {self.left} of {this_call().actor_id} left")
        self.left -= n

    def put_back(self, n: int) -> None:
        self.left += n

    @readonly
    def count(self) -> int:
        return self.left


@task(retries=3)
def charge(customer: str, amount: int) -> str:
    """Would call a payment provider, with this_call().key as the idempotency key."""
    return f"charged {customer} {amount}"


@durable
async def fulfil(customer: str, items: dict[str, int]) -> str:
    """Reserves the items, waits for approval and charges. If anything fails, it returns the items."""
    takes = {sku: Actor(Stock, sku).take.submit(n) for sku, n in items.items()}
    try:
        for take in takes.values():
            await take
        await event("approved", timeout="3d")
        return await charge.submit(customer, 5 * sum(items.values()))
    except (Exception, asyncio.CancelledError):
        outcomes = await asyncio.gather(*takes.values(), return_exceptions=True)
        for sku, outcome in zip(takes, outcomes):
            if not isinstance(outcome, Exception):
                await Actor(Stock, sku).put_back.submit(items[sku])
        raise


def catalog(size: int) -> Iterator[str]:
    """Yields each product once, even if the worker crashes halfway."""
    for n in range(this_call().last_checkpoint or 0, size):
        this_call().checkpoint(n + 1)
        yield f"product-{n}"
