"""Tests what the tools do to the shop, also when workers crash."""

import pytest
from elasticcode import testing

import shop
import support


@pytest.fixture
def refunds(monkeypatch: pytest.MonkeyPatch) -> dict[str, int]:
    monkeypatch.setattr(shop, "REFUNDS", {})
    return shop.REFUNDS


@pytest.mark.flow_faults(runs=10)
def test_an_approved_refund_is_paid_once(refunds: dict[str, int]) -> None:
    with testing.local(support):
        chat = support.chat.submit()
        reply = chat.ask("message", "Please refund order 7")
        chat.wait_for("approve:refund-1")
        assert not refunds
        chat.answer("approve:refund-1", True)
        reply.get()
    assert list(refunds.values()) == [24]


def test_a_rejected_refund_is_not_paid(refunds: dict[str, int]) -> None:
    with testing.local(support, events={"approve:refund-1": testing.Refusal("too late")}):
        support.chat.submit().ask("message", "Please refund order 7").get()
    assert not refunds


def test_an_unknown_order_does_not_end_the_conversation() -> None:
    with testing.local(support):
        chat = support.chat.submit()
        assert chat.ask("message", "Where is order 9?").get() == "Sorry. order 9 does not exist"
        assert chat.ask("message", "And order 7?").get() == "Your teapot is delivered."
