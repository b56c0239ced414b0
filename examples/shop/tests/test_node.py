"""Tests the whole path on a real node: the view, the outbox, the saga and its workers."""

import time
from pathlib import Path

import pytest
from django.db import connection, transaction
from django.test import Client
from elasticcode import NotFound, Result, testing
from psycopg.conninfo import make_conninfo

from orders.models import Order, Product, Status
from payments.models import Payment
from payments.provider import Declined

WAIT = 300  # seconds; it only stops a test that hangs

# The node sees only committed rows, so these tests cannot run inside a transaction.
pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.usefixtures("deployment")]


@pytest.fixture(scope="module")
def deployment(django_db_setup: None, flow_node: testing.Node) -> None:
    """Deploys the shop as the README does, but with the test database."""
    database = connection.settings_dict
    secret = flow_node.directory / "dsn"
    secret.write_text(make_conninfo(dbname=database["NAME"], **database["OPTIONS"]))
    flow_node.flowcli("add", "secret", "SHOP_DSN", "--file", secret)
    flow_node.spawn(None, "--secret", "SHOP_DSN", directory=Path(__file__).parents[1])
    flow_node.flowcli("spawn", "-g", "builtin:sql", "-n", "shopdb", "--secret", "DSN=SHOP_DSN")
    route = ("--from", "shopdb/flow_outbox", "--to", "orders.tasks.fulfil")
    flow_node.flowcli("add", "source", "outbox", *route)


def place(client: Client, card: str = "visa") -> Order:
    client.post("/", {"product": "teapot", "quantity": 2, "card": card, "city": "Oslo"})
    return Order.objects.latest("created")


def saga(order: Order) -> Result[None]:
    """Waits until the node has read an order's row in the outbox, and returns the call."""
    deadline = time.monotonic() + WAIT
    while True:
        try:
            return Result(key=str(order.id), socket="orders.tasks.fulfil")
        except NotFound:
            assert time.monotonic() < deadline, "the node did not read the outbox"
            time.sleep(0.05)


def test_an_order_is_shipped(client: Client, teapot: Product) -> None:
    saga(place(client)).get(WAIT)
    assert Order.objects.get().status == Status.SHIPPED
    assert Product.objects.get().stock == 3
    assert Payment.objects.get().amount == 48


def test_a_failed_payment_is_compensated(client: Client, teapot: Product) -> None:
    with pytest.raises(Declined):
        saga(place(client, card="declined")).get(WAIT)
    assert Order.objects.get().status == Status.CANCELLED
    assert Product.objects.get().stock == 5
    assert not Payment.objects.exists()


def test_a_rolled_back_order_starts_nothing(client: Client, teapot: Product) -> None:
    with transaction.atomic():
        rolled_back = place(client)
        transaction.set_rollback(True)

    # The node reads the outbox in order, so it would have found the first row before this one.
    saga(place(client)).get(WAIT)
    with pytest.raises(NotFound):
        Result(key=str(rolled_back.id), socket="orders.tasks.fulfil")
    assert Product.objects.get().stock == 3
