"""The I/O thread, which sends calls and waits for their results."""
