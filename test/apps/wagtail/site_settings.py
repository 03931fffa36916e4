from blog.settings.dev import *

DEBUG = False
ROOT_URLCONF = "site_urls"
INSTALLED_APPS = list(dict.fromkeys([*INSTALLED_APPS, "django.contrib.postgres", "wagtail.api.v2", "rest_framework"]))
DATABASES = {"default": {"ENGINE": "django.db.backends.postgresql", "NAME": "app", "CONN_MAX_AGE": None}}
