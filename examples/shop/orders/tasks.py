"""The saga that fulfils an order, and its tasks.

Flow runs a task again if its worker crashes, so each task is safe to repeat. It either checks the
order's status under a lock, or passes an idempotency key to the payment provider.
"""

import asyncio
from uuid import UUID

from django.db import transaction
from django.db.models import F
from elasticcode import durable, task

from payments import provider

from .models import Order, Product, Status


class Rejected(Exception):
    """The order cannot be fulfilled, and a retry would not change that."""


@durable
async def fulfil(order_id: UUID) -> None:
    try:
        await reserve.submit(order_id)
        await charge.submit(order_id)
        await ship.submit(order_id)
    except (Exception, asyncio.CancelledError) as error:
        # The shield keeps a cancellation from interrupting the compensation.
        await asyncio.shield(_compensate(order_id, str(error)))
        raise


async def _compensate(order_id: UUID, reason: str) -> None:
    # A task that timed out or was cancelled may still have had its effect. The database and the
    # payment provider know what there is to undo.
    if await cancel.submit(order_id, reason):
        await refund.submit(order_id)


@task(retries=3, no_retry=["orders.tasks.Rejected"])
def reserve(order_id: UUID) -> None:
    with transaction.atomic():
        order = Order.objects.select_for_update().get(id=order_id)
        if order.status != Status.PLACED:
            return
        available = Product.objects.filter(name=order.product_id, stock__gte=order.quantity)
        if not available.update(stock=F("stock") - order.quantity):
            raise Rejected(f"{order.product_id} is out of stock")
        order.status = Status.RESERVED
        order.save()


@task(retries=3, time_limit="30s", no_retry=["orders.tasks.Rejected", "payments.provider.Declined"])
def charge(order_id: UUID) -> None:
    order = Order.objects.get(id=order_id)
    if order.status == Status.CANCELLED:
        raise Rejected("the order was cancelled")
    provider.charge(order.card, order.quantity * order.product.price, key=str(order_id))


@task(retries=3, no_retry=["orders.tasks.Rejected"])
def ship(order_id: UUID) -> None:
    with transaction.atomic():
        order = Order.objects.select_for_update().get(id=order_id)
        if order.status == Status.CANCELLED:
            raise Rejected("the order was cancelled")
        if order.city == "Atlantis":  # a real shop books its carrier here
            raise Rejected(f"no carrier delivers to {order.city}")
        order.status = Status.SHIPPED
        order.save()


@task(retries=5, after_retries="stall")
def cancel(order_id: UUID, reason: str) -> bool:
    """Cancels an order and returns its items to the stock. Returns False if it has been shipped."""
    with transaction.atomic():
        order = Order.objects.select_for_update().get(id=order_id)
        if order.status == Status.RESERVED:
            Product.objects.filter(name=order.product_id).update(stock=F("stock") + order.quantity)
        if order.status in (Status.PLACED, Status.RESERVED):
            order.status, order.reason = Status.CANCELLED, reason
            order.save()
        return order.status == Status.CANCELLED


@task(retries=5, after_retries="stall")
def refund(order_id: UUID) -> None:
    provider.refund(key=str(order_id))
