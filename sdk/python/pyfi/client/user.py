"""Who this program is: the user that the network writes beside what it makes."""

from elasticcode._client import user

USER = user()
