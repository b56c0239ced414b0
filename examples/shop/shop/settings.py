"""Settings for development. The web server and Flow's workers both load them."""

import os

from psycopg.conninfo import conninfo_to_dict

DEBUG = True
SECRET_KEY = "only for development"
ROOT_URLCONF = "shop.urls"
INSTALLED_APPS = ["orders", "payments"]
MIDDLEWARE = ["django.middleware.csrf.CsrfViewMiddleware"]
TEMPLATES = [{"BACKEND": "django.template.backends.django.DjangoTemplates", "APP_DIRS": True}]
DEFAULT_AUTO_FIELD = "django.db.models.BigAutoField"

_dsn = conninfo_to_dict(os.environ["SHOP_DSN"])
DATABASES = {
    "default": {
        "ENGINE": "django.db.backends.postgresql",
        "NAME": _dsn.pop("dbname"),
        "OPTIONS": _dsn,
    }
}
