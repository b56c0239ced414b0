"""The implementation of elasticcode.celery."""
