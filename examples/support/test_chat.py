"""Tests that a conversation outlives an outage of its model."""

import pytest
from elasticcode import testing

import scripted
import support


def test_a_failed_request_fails_only_its_message(monkeypatch: pytest.MonkeyPatch) -> None:
    def outage(*_: object) -> str:
        raise ConnectionError("the model is down")

    with testing.local(support):
        chat = support.chat.submit()
        with monkeypatch.context() as patch, pytest.raises(ConnectionError):
            patch.setattr(scripted, "_summary", outage)
            chat.ask("message", "Where is order 8?").get()
        assert chat.ask("message", "Where is order 8?").get() == "Your green tea is on its way."
