from django.apps import AppConfig


class Orders(AppConfig):
    name = "orders"

    def ready(self) -> None:
        from . import search  # noqa: F401
