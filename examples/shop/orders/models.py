import uuid

from django.core.validators import MinValueValidator
from django.db import models


class Product(models.Model):
    name = models.CharField(primary_key=True, max_length=50)
    price = models.DecimalField(max_digits=6, decimal_places=2)
    stock = models.PositiveIntegerField()

    def __str__(self) -> str:
        return self.name


class Status(models.TextChoices):
    PLACED = "placed"
    RESERVED = "reserved"
    SHIPPED = "shipped"
    CANCELLED = "cancelled"


class Order(models.Model):
    id = models.UUIDField(primary_key=True, default=uuid.uuid4)
    created = models.DateTimeField(auto_now_add=True)
    product = models.ForeignKey(Product, on_delete=models.PROTECT)
    quantity = models.PositiveSmallIntegerField(default=1, validators=[MinValueValidator(1)])
    card = models.CharField(max_length=50, help_text="The payment provider's token for a card.")
    city = models.CharField(max_length=50)
    status = models.CharField(max_length=10, choices=Status, default=Status.PLACED)
    reason = models.TextField(blank=True, help_text="Why the order was cancelled.")
