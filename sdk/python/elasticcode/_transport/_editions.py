"""Finds the edition in which a client exchanges values with a socket.

A client never reads pyproject.toml, because many container images lack that file. It asks the node instead, and only if
the editions differ for a value.
"""

from __future__ import annotations

import time
from collections.abc import Iterable, Mapping
from typing import NamedTuple
from weakref import WeakKeyDictionary, WeakSet

from .._values import _edition
from ..errors import Denied, NotFound, Unreachable
from . import _client

_LIFETIME = 60.0  # seconds for which an answer is cached
_MAX_CACHED = 10_000  # sockets of one network


class _Answer(NamedTuple):
    edition: int
    tables: Mapping[str, int]
    expiry: float = 0.0


_FIRST = _Answer(1, {})
_cache: WeakKeyDictionary[_client.Network, dict[str, _Answer]] = WeakKeyDictionary()
_unreachable: WeakSet[_client.Network] = WeakSet()


def of(socket: str, network: _client.Network | None = None, patience: float = _client.RETRY_TIMEOUT) -> int:
    """Returns a socket's edition. A worker and testing.local use their own."""
    if own := network.edition if isinstance(network, _client.Here) else _edition.own():
        return own
    return _ask(socket, network or _client.current(), patience).edition


def is_third(socket: str, patience: float) -> bool:
    """Reports whether a socket has edition 3. Earlier editions buffer their calls during an outage, so it waits for an
    unreachable network only once, and does not raise.
    """
    if known := cached(socket):
        return known >= 3
    network = _client.current()
    try:
        edition = of(socket, network, 0 if network in _unreachable else patience)
    except Unreachable:
        if network not in _unreachable:
            import logging  # slow to import

            logging.getLogger("elasticcode").warning("cannot read the edition of %s, so the rules of edition 3 do not apply until a node responds", socket)
            _unreachable.add(network)
        return False
    _unreachable.discard(network)
    return edition >= 3


def omits_unset(sockets: Iterable[str], patience: float) -> bool:
    """Reports whether the arguments for some sockets omit the unset fields of pydantic models."""
    for socket in sockets:
        if is_third(socket, patience):
            return True
        _edition.warn(f"{socket}: models", "the unset fields of an argument stay unset")
    return False


def tables(socket: str, patience: float) -> Mapping[str, int]:
    """Returns the parameters that a function of edition 1 converts to DataFrames, with their positions."""
    network = _client.current()
    return network._tables(socket) if isinstance(network, _client.Here) else _ask(socket, network, patience).tables


def _ask(socket: str, network: _client.Network, patience: float) -> _Answer:
    known = _cache.setdefault(network, {})
    answer = known.get(socket)
    if answer and time.monotonic() < answer.expiry:
        return answer
    try:
        response = network.ask("Tasks/GetEdition", {"socket": socket}, patience=0 if answer else patience)
        answer = _Answer(int(response.get("projectEdition") or response.get("edition", 1)), response.get("tables", {}))
    except _client.Unsupported:
        answer = _FIRST
    except (NotFound, Denied):  # the call itself reports these
        return answer or _FIRST
    except Unreachable:
        if not answer:
            raise
    if len(known) >= _MAX_CACHED:
        known.clear()
    known[socket] = answer._replace(expiry=time.monotonic() + _LIFETIME)
    return answer


def of_any(sockets: Iterable[str], network: _client.Network | None = None) -> int:
    """Returns the edition of a workflow, which is the latest one among its sockets."""
    return _edition.own() or max((of(socket, network) for socket in sockets), default=1)


def cached(socket: str) -> int:
    """Returns a socket's edition if that needs no request, and otherwise 0."""
    if own := _edition.own():
        return own
    answer = _cache.get(_client._network, {}).get(socket) if _client._network else None
    return answer.edition if answer and time.monotonic() < answer.expiry else 0
