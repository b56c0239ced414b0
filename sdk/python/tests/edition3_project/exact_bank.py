"""A task that exact_shop imports."""

from elasticcode import task


@task
def charge(amount: int) -> int:
    return amount
