import pytest

from orders.models import Product


@pytest.fixture
def teapot(db: None) -> Product:
    return Product.objects.create(name="teapot", price=24, stock=5)
