from elasticcode import Result, testing

import support


def ask_for_refund() -> tuple[Result[object], Result[str]]:
    chat = support.chat.submit()
    reply = chat.ask("message", "Please refund order 7")
    chat.wait_for("approve:refund-1")
    assert chat.question("approve:refund-1") == {"tool": "refund", "arguments": {"order": 7}}
    return chat, reply


def test_an_approved_refund() -> None:
    with testing.local(support):
        chat, reply = ask_for_refund()
        chat.answer("approve:refund-1", True)
        assert reply.get() == "I have refunded 24 euros."


def test_a_rejected_refund() -> None:
    with testing.local(support):
        chat, reply = ask_for_refund()
        chat.refuse("approve:refund-1", "the teapot was used")
        assert "the teapot was used" in reply.get()
        assert chat.ask("message", "Where is order 8?").get() == "Your green tea is on its way."
