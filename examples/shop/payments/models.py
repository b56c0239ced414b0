from django.db import models


class Payment(models.Model):
    key = models.CharField(primary_key=True, max_length=50)
    amount = models.DecimalField(max_digits=12, decimal_places=2)
    refunded = models.BooleanField(default=False)
