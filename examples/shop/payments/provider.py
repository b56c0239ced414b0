"""A fake payment provider. It stores payments in the database, so that all workers see them."""

from decimal import Decimal

from .models import Payment


class Declined(Exception):
    """The bank refused the payment."""


def charge(card: str, amount: Decimal, *, key: str) -> None:
    """Charges a card. A repeated request with the same idempotency key has no effect."""
    if card == "declined":
        raise Declined("the card was declined")
    Payment.objects.get_or_create(key=key, defaults={"amount": amount})


def refund(*, key: str) -> None:
    """Refunds the payment that was made with this key, if there is one."""
    Payment.objects.filter(key=key).update(refunded=True)
