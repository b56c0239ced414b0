"""An app whose subscriber depends on the variable RELEASE. v1 has none, v2 adds one, and v3 renames it."""

import os

from elasticcode import Topic, actor, subscribe, task

RELEASE = os.environ["RELEASE"]
orders = Topic("shop.orders", int, optional=True)


@task
def release():
    return RELEASE


@actor
class Till:
    def ring(self, order: int) -> None:
        orders.publish(order)


if RELEASE == "v2":

    @subscribe(orders)
    def invoice(order: int) -> int:
        return order


if RELEASE == "v3":

    @subscribe(orders)
    def bill(order: int) -> int:
        return order
