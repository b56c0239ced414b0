"""The generated reference page is current, and covers every exported name."""

import importlib
import sys
import unittest
from pathlib import Path

SDK = Path(__file__).resolve().parents[1]
sys.path[:0] = [str(SDK), str(SDK / "build")]

import reference  # noqa: E402


class Reference(unittest.TestCase):
    def test_the_page_is_current(self):
        self.assertEqual(reference.PAGE.read_text("utf-8"), reference.render(), "run make generate")

    def test_every_exported_name_is_documented(self):
        documented = {}
        for _, package, entries in reference.SECTIONS:
            documented.setdefault(package, set()).update(entry.rpartition(".")[2] for entry in entries.split())
        for package, names in documented.items():
            with self.subTest(package):
                module = importlib.import_module(package)
                self.assertEqual(set(getattr(module, "__all__", ())) - names, set())
                self.assertEqual([name for name in names if not hasattr(module, name)], [])


if __name__ == "__main__":
    unittest.main()
