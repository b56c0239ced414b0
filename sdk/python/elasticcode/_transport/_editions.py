"""Finds the edition in which a client exchanges values with a socket.

A client never reads pyproject.toml, because many container images lack that file. It asks the node instead, and only if
the editions differ for a value.
"""

from __future__ import annotations

import time
from collections.abc import Iterable
from weakref import WeakKeyDictionary

from .._values import _edition
from ..errors import Denied, NotFound, Unreachable
from . import _client

_LIFETIME = 60.0  # seconds for which an answer is cached
_MAX_CACHED = 10_000  # sockets of one network
_cache: WeakKeyDictionary[_client.Network, dict[str, tuple[int, float]]] = WeakKeyDictionary()  # with the time of expiry


def of(socket: str, network: _client.Network | None = None, patience: float = _client.RETRY_TIMEOUT) -> int:
    """Returns a socket's edition. A worker and testing.local use their own."""
    if own := network.edition if isinstance(network, _client.Here) else _edition.own():
        return own
    network = network or _client.current()
    known = _cache.setdefault(network, {})
    edition, expiry = known.get(socket, (0, 0.0))
    if edition and time.monotonic() < expiry:
        return edition
    try:
        edition = int(network.ask("Tasks/GetEdition", {"socket": socket}, patience=0 if edition else patience).get("edition", 1))
    except _client.Unsupported:
        edition = 1
    except (NotFound, Denied):  # the call itself reports these
        return edition or 1
    except Unreachable:
        if not edition:
            raise
    if len(known) >= _MAX_CACHED:
        known.clear()
    known[socket] = edition, time.monotonic() + _LIFETIME
    return edition


def of_any(sockets: Iterable[str], network: _client.Network | None = None) -> int:
    """Returns the edition of a workflow, which is 2 if any of its sockets has that edition."""
    return _edition.own() or (2 if any(of(socket, network) == 2 for socket in sockets) else 1)


def cached(socket: str) -> int:
    """Returns a socket's edition if that needs no request, and otherwise 0."""
    if own := _edition.own():
        return own
    edition, expiry = _cache.get(_client._network, {}).get(socket, (0, 0.0)) if _client._network else (0, 0.0)
    return edition if time.monotonic() < expiry else 0
