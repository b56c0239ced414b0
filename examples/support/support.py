from contextlib import suppress

from elasticcode import continue_as_new, durable, event
from elasticcode.pydantic_ai import Durability
from pydantic_ai import ModelMessagesTypeAdapter as Messages

from assistant import agent


@durable
async def chat(saved: str = "[]") -> object:
    """One customer's conversation. Ask the event `message` for a reply."""
    history = Messages.validate_json(saved)

    async def respond(text: str) -> str:
        durability = Durability(model={"retries": 3}, tool={"time_limit": "1m"})
        result = await agent.run(text, message_history=history, capabilities=[durability])
        history.extend(result.new_messages())
        return result.output

    for _ in range(20):  # waking the chat replays at most this many messages
        with suppress(Exception):  # the sender of the message receives the error
            await event("message", reply=respond)
    return continue_as_new(Messages.dump_json(history).decode())
