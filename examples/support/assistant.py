import os

from pydantic_ai import Agent

import shop
from scripted import scripted_model

agent = Agent(
    os.environ.get("SUPPORT_MODEL") or scripted_model,
    name="support",
    instructions="You help the customers of a tea shop with their orders.",
)


@agent.tool_plain
def find_order(order: int) -> shop.Order:
    """Returns the item, the price and the status of an order."""
    return shop.find(order)


@agent.tool_plain(requires_approval=True)
def refund(order: int) -> str:
    """Refunds the full price of an order."""
    return shop.refund(order)
