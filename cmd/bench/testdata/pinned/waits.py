import asyncio


async def unpinned(number: int) -> int:
    await asyncio.sleep(0.01)
    return number
