"""Tests which token is sent to a node."""

import json
import os
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from elasticcode._transport import _credentials  # noqa: E402


class Credentials(unittest.TestCase):
    def test_the_environment_overrides_the_stored_token(self) -> None:
        with tempfile.TemporaryDirectory() as home:
            kept = Path(home, "elasticflow", "credentials")
            kept.parent.mkdir()
            kept.write_text(json.dumps([{"addresses": ["10.0.0.1:7460"], "user": "ann", "token": "flow_a_b"}]))
            file = Path(home, "token")
            file.write_text("flow_c_d\n")
            for variables, address, want in (
                ({}, "https://10.0.0.1:7460", "flow_a_b"),
                ({}, "http://10.0.0.2:7460", ""),  # a token is never sent to another address
                ({"FLOW_TOKEN_FILE": str(file)}, "10.0.0.1:7460", "flow_c_d"),
                ({"FLOW_TOKEN": "flow_e_f", "FLOW_TOKEN_FILE": str(file)}, "10.0.0.1:7460", "flow_e_f"),
            ):
                with mock.patch.dict(os.environ, {"XDG_CONFIG_HOME": home, **variables}, clear=True):
                    header = _credentials.header(address)
                self.assertEqual(header, {"Authorization": "Bearer " + want} if want else {})


if __name__ == "__main__":
    unittest.main()
