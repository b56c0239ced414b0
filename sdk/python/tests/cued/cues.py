"""Lets test_fidelity.py watch and control the attempts of cued_work.py. `at` is the test's port on loopback."""

import json
import os
import socket

from elasticcode import this_call

# An error that is injected after a function has returned. It has the same name, but the function cannot catch it.
_LateError = type("ConnectionError", (OSError,), {"__module__": "builtins"})


def send(at, cue):
    with socket.create_connection(("127.0.0.1", at)) as connection:
        connection.sendall(json.dumps(cue).encode() + b"\n")
        reply = connection.recv(1)
    if reply in (b"e", b"l"):
        raise ConnectionError if reply == b"e" else _LateError
    if reply != b"c":
        os._exit(1)


def step(at, name, checkpoint=None):
    """Reports a side effect, and then continues, raises or exits. Returns the last checkpoint."""
    call = this_call()
    if checkpoint is not None:
        call.checkpoint(checkpoint)
    send(at, {"socket": call.socket, "step": name, "id": call.id, "key": call.key, "retries": call.retries, "crashes": call.crashes})
    return call.last_checkpoint
