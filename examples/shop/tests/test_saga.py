"""Tests the saga in this process. `flow_faults` repeats a test with crashes in different places."""

from decimal import Decimal

import pytest
from elasticcode import testing

from orders import tasks
from orders.models import Order, Product, Status
from payments.models import Payment


def fulfil(product: Product, quantity: int = 2, card: str = "visa", city: str = "Oslo") -> Order:
    order = Order.objects.create(product=product, quantity=quantity, card=card, city=city)
    with testing.local(tasks):
        tasks.fulfil.submit(order.id).exception()  # waits for either outcome
    order.refresh_from_db()
    product.refresh_from_db()
    return order


def payments() -> list[tuple[Decimal, bool]]:
    return list(Payment.objects.values_list("amount", "refunded"))


@pytest.mark.flow_faults(runs=30)
def test_an_order_is_reserved_and_charged_once(teapot: Product) -> None:
    assert fulfil(teapot).status == Status.SHIPPED
    assert teapot.stock == 3
    assert payments() == [(Decimal(48), False)]


def test_an_order_that_exceeds_the_stock_is_not_charged(teapot: Product) -> None:
    order = fulfil(teapot, quantity=6)
    assert (order.status, order.reason) == (Status.CANCELLED, "teapot is out of stock")
    assert teapot.stock == 5
    assert payments() == []


@pytest.mark.flow_faults(runs=30)
def test_a_declined_card_releases_the_stock(teapot: Product) -> None:
    order = fulfil(teapot, card="declined")
    assert (order.status, order.reason) == (Status.CANCELLED, "the card was declined")
    assert teapot.stock == 5
    assert payments() == []


def test_an_undeliverable_order_is_refunded(teapot: Product) -> None:
    order = fulfil(teapot, city="Atlantis")
    assert (order.status, order.reason) == (Status.CANCELLED, "no carrier delivers to Atlantis")
    assert teapot.stock == 5
    assert payments() == [(Decimal(48), True)]


@pytest.mark.flow_faults("error", "timeout", "cancel", runs=60)
@pytest.mark.parametrize("city", ["Oslo", "Atlantis"])
def test_an_order_is_either_shipped_or_undone(teapot: Product, city: str) -> None:
    order = fulfil(teapot, city=city)
    if order.status == Status.SHIPPED:
        assert teapot.stock == 3
        assert payments() == [(Decimal(48), False)]
    else:
        assert order.status == Status.CANCELLED
        assert teapot.stock == 5
        assert all(refunded for _, refunded in payments())
