"""Tests the view. It only writes to the database, so these tests need no node."""

from django.db import connection
from django.test import Client

from orders.models import Order, Product

FORM = {"product": "teapot", "quantity": 2, "card": "visa", "city": "Oslo"}


def outbox() -> list[tuple[str, list[str]]]:
    with connection.cursor() as cursor:
        cursor.execute("select socket, args from flow_outbox order by seq")
        return list(cursor.fetchall())


def test_an_order_is_stored_with_its_call(client: Client, teapot: Product) -> None:
    page = client.post("/", FORM, follow=True)
    assert "2 × teapot to Oslo: placed" in page.text
    assert outbox() == [("orders.tasks.fulfil", [str(Order.objects.get().id)])]


def test_an_invalid_order_stores_nothing(client: Client, teapot: Product) -> None:
    page = client.post("/", {**FORM, "quantity": 0})
    assert "greater than or equal to 1" in page.text
    assert not Order.objects.exists()
    assert outbox() == []
