"""The failure of an attempt that is never retried. Every worker imports this module."""


class Rejected(Exception):
    """An attempt cannot start or commit. `type` is the type of its failure."""

    def __init__(self, message: str, type: str = "bad_result") -> None:
        super().__init__(message)
        self.type = type
