"""Decorators for durable functions, webhooks and batched functions."""
