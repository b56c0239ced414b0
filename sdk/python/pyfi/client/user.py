"""The current user, whom the network records as the owner of new objects."""

from elasticcode._transport._client import user

USER = user()
