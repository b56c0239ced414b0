from django import forms
from django.db import connection, transaction
from django.http import HttpRequest, HttpResponse
from django.shortcuts import redirect, render

from .models import Order, Product
from .tasks import fulfil


class OrderForm(forms.ModelForm):  # type: ignore[type-arg]
    class Meta:
        model = Order
        fields = ["product", "quantity", "card", "city"]


def index(request: HttpRequest) -> HttpResponse:
    form = OrderForm(request.POST if request.method == "POST" else None)
    if form.is_valid():
        # The call is a row in the outbox, so it commits or rolls back together with the order.
        with transaction.atomic():
            order = form.save()
            fulfil.options(transaction=connection, key=str(order.id)).enqueue(order.id)
        return redirect("index")
    products, orders = Product.objects.order_by("name"), Order.objects.order_by("-created")[:20]
    return render(
        request, "orders/index.html", {"form": form, "products": products, "orders": orders}
    )
