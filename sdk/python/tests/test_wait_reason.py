"""The text that says what a call is waiting for."""

import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from elasticcode._results._wait_reason import wait_reason  # noqa: E402


class WaitReason(unittest.TestCase):
    def test_an_attempt_is_named_only_after_a_failure(self) -> None:
        third = {"waiting": "running on node a, attempt 3", "attempts": 3}
        self.assertEqual(wait_reason({**third, "kind": "FUNCTION_DURABLE"}), "running on node a")
        self.assertEqual(wait_reason({**third, "kind": "FUNCTION_DURABLE", "lost": 1}), "running on node a, attempt 2")
        self.assertEqual(wait_reason({**third, "tries": 2}), "running on node a, attempt 3")
        self.assertEqual(wait_reason({"waiting": "retry in 3 s", "attempts": 1}), "retry in 3 s")
