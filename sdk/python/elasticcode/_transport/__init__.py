"""Blocking requests to a network, and the values and blobs that they carry."""
