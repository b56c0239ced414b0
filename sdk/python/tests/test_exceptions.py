"""A rebuilt exception keeps what callers look at, and can always be logged."""

import builtins
import dataclasses
import importlib
import io
import json
import pickle
import subprocess
import sys
import traceback
import unittest
import urllib.error
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from elasticcode import RemoteError, Socket, testing  # noqa: E402
from elasticcode.errors import remote_error  # noqa: E402


def rebuilt(error):
    def fail():
        raise error

    with testing.local({"fail": fail}):
        return Socket("fail").submit().exception()


class NeedsItsInit(ValueError):
    def __len__(self):
        return len(self.items)


@dataclasses.dataclass
class OutOfStock(Exception):
    article: str
    others: list


@dataclasses.dataclass(frozen=True)
class Declined(Exception):
    article: str
    others: list


class Compared(Exception):
    def __init__(self, article, others):
        self.article = article

    def __eq__(self, other):
        return self.article == other.article


class Exceptions(unittest.TestCase):
    def assert_printable(self, error):
        self.assertIn(error.message, str(error))
        self.assertTrue(repr(error))
        self.assertTrue(traceback.format_exception(type(error), error, None))
        self.assertIs(type(pickle.loads(pickle.dumps(error))), type(error))

    def test_scalar_attributes_are_kept(self):
        for original, names in (
            (urllib.error.HTTPError("http://shop.test/", 404, "Not Found", {}, io.BytesIO()), ("code", "reason", "filename")),
            (FileNotFoundError(2, "missing", "a.csv"), ("errno", "strerror", "filename")),
            (SyntaxError("no", ("a.py", 3, 1, "x x")), ("msg", "filename", "lineno", "text")),
            (json.JSONDecodeError("no", "{", 1), ("pos", "lineno")),
            (subprocess.CalledProcessError(3, "ls"), ("returncode", "cmd")),
        ):
            with self.subTest(type(original).__name__):
                error = rebuilt(original)
                self.assertIsInstance(error, type(original))
                for copy in (error, pickle.loads(pickle.dumps(error))):
                    self.assertEqual([getattr(copy, name) for name in names], [getattr(original, name) for name in names])
                self.assert_printable(error)

    def test_a_class_without_a_hash_or_setters_is_rebuilt(self):
        for cls in (OutOfStock, Declined, Compared):
            with self.subTest(cls.__name__):
                error = remote_error({"type": f"{cls.__module__}.{cls.__name__}", "attributes": '{"article": "lamp"}'})
                self.assertIsInstance(error, cls)
                self.assertEqual(error.article, "lamp")
                self.assert_printable(error)
        self.assertEqual(rebuilt(OutOfStock(article="lamp", others=[])).article, "lamp")

    def test_an_attribute_does_not_replace_a_field_of_remote_error(self):
        error = remote_error({"type": "ValueError", "message": "no", "attributes": '{"message": 1, "call": 2, "__class__": 3}'}, {"id": "c"})
        self.assertEqual((error.message, error.call, error.attributes["call"]), ("no", "c", 2))

    def test_every_exception_of_these_modules_is_printable_without_its_attributes(self):
        for name in "builtins urllib.error http.client configparser xmlrpc.client smtplib subprocess asyncio ssl argparse".split():
            for cls in vars(importlib.import_module(name)).values():
                if isinstance(cls, type) and issubclass(cls, Exception):
                    with self.subTest(cls):
                        self.assert_printable(remote_error({"type": f"{cls.__module__}.{cls.__qualname__}", "message": "it failed"}))

    def test_an_unusable_class_falls_back_to_its_base(self):
        error = remote_error({"type": f"{__name__}.NeedsItsInit", "bases": ["ValueError"]})
        self.assertEqual((isinstance(error, NeedsItsInit), isinstance(error, ValueError)), (False, True))

    def test_the_cause_is_rebuilt(self):
        original = ValueError("outer")
        original.__cause__ = KeyError("inner")
        cause = rebuilt(original).cause
        self.assertEqual((isinstance(cause, KeyError), cause.args, cause.cause), (True, ("inner",), None))

    def test_a_group_has_its_members(self):
        members = [{"type": "ValueError", "message": "a"}, {"type": "KeyError", "message": "b"}]
        error = remote_error({"type": "ExceptionGroup", "bases": ["BaseExceptionGroup", "Exception"], "message": "two (2 sub-exceptions)", "members": members})
        self.assertIsInstance(error, RemoteError)
        self.assertEqual([str(member) for member in error.members], ["a", "b"])
        self.assert_printable(error)
        if hasattr(builtins, "ExceptionGroup"):  # from Python 3.11 on; except* uses split()
            self.assertEqual([part.exceptions for part in error.split(KeyError)], [error.members[1:], error.members[:1]])


if __name__ == "__main__":
    unittest.main()
