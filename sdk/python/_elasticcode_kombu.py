"""Registers the broker URL elasticcode:// when kombu is imported.

Kombu has no entry point for transports, so this module poses as a serializer that can neither encode nor decode. It is
outside the package, so that a program with another broker does not import the package.
"""

from kombu.transport import TRANSPORT_ALIASES

TRANSPORT_ALIASES.setdefault("elasticcode", "elasticcode.celery:Transport")
SERIALIZER = (None, None, "application/x-elasticcode-unused")
