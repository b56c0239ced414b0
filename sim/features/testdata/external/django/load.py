"""Publishes the tasks of orders until standard input closes, and then prints the number of orders."""

import select
import sys

import django
import shop  # noqa: F401
from orders import tasks

django.setup()
orders = 0
while not select.select([sys.stdin], [], [], 0.2)[0]:
    tasks.charge.delay(orders)
    tasks.mail.delay(orders)
    orders += 1
print(orders)
