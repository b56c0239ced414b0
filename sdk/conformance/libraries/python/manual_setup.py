"""An app that sets up Django itself."""

import os

import django

from elasticcode import task

os.environ["DJANGO_SETTINGS_MODULE"] = "settings"
django.setup()

from shop.tasks import async_work  # noqa: E402


@task(name="shop.tasks.coroutine")
async def coroutine(tenant):
    await async_work(tenant)
