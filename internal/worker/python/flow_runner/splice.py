"""Passes memory to the node's pipe by reference, which saves one of two copies. Only Linux can do that."""

from __future__ import annotations

import ctypes

from .pipe import ANSWERS


class _Buffer(ctypes.Structure):
    """Py_buffer. Unlike from_buffer(), it also has the address of read-only memory."""

    _fields_ = [("address", ctypes.c_size_t), ("rest", ctypes.c_size_t * 15)]


_vmsplice = ctypes.CDLL(None).vmsplice
_vmsplice.argtypes, _vmsplice.restype = (ctypes.c_int, ctypes.c_void_p, ctypes.c_size_t, ctypes.c_uint), ctypes.c_ssize_t
_get = ctypes.PYFUNCTYPE(ctypes.c_int, ctypes.py_object, ctypes.c_void_p, ctypes.c_int)(("PyObject_GetBuffer", ctypes.pythonapi))
_release = ctypes.PYFUNCTYPE(None, ctypes.c_void_p)(("PyBuffer_Release", ctypes.pythonapi))


def splice(data: memoryview) -> memoryview:
    """Sends data, which must not change until the node has read it. Returns the rest if the kernel refuses."""
    buffer, sent = _Buffer(), 0
    _get(data, ctypes.byref(buffer), 0)
    try:
        while sent < len(data) and (count := _vmsplice(ANSWERS, (ctypes.c_size_t * 2)(buffer.address + sent, len(data) - sent), 1, 0)) > 0:
            sent += count
    finally:
        _release(ctypes.byref(buffer))
    return data[sent:]
