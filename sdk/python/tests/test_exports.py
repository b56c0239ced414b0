"""`import *` gets no new names, because they would replace a program's own."""

import importlib
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

FROZEN = {
    "elasticcode": """
        Actor Blob Call Cancelled Denied Directory Expired File FlowError Full Gone Items Network NotFound Progress Quarantined Refused RemoteError Request Response
        Result Retry Schedule Schedules Socket TimeLimit Timeout Tree Unreachable actor around_call batched blob connect continue_as_new decode durable event expr
        filter_items flush funnel on_start parallel patched pipeline readonly register segment sleep step switch task template this_call upload value webhook
    """,
    "elasticcode.testing": "Local Node Refusal Stalled local node replay",
    "elasticcode.decorators": "ProcessorBase plug processor socket",
    "pyfi.client.api": "Plug Processor ProcessorBase Socket funnel parallel pipeline segment",
    "pyfi.client.decorators": "ProcessorBase plug processor socket",
}


class Exports(unittest.TestCase):
    def test_the_lists_are_frozen(self):
        for module, names in FROZEN.items():
            with self.subTest(module):
                self.assertCountEqual(importlib.import_module(module).__all__, names.split(), "export a new name without __all__")
