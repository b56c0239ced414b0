"""The rules for stored values under flowcli dev, and in TypeScript, which needs tsx."""

from __future__ import annotations

from session import Development

# isort: split
from test_stored_values import PYTHON, AnyLanguage

from elasticcode import Actor

TYPESCRIPT = """enum Action { None, FIRST, KEEP, ARCHIVE }
/** @actor */
export class Account {
  balance: number = 0;
  // EXTRA
  pay(n: number) { this.balance += n; }
  /** @readonly */
  show() { return this.balance; }
}
export function tidy(action: Action) { return Action[action]; }
"""


class InTypeScript(AnyLanguage, Development):
    file, code, extra, shifted = "bank.ts", TYPESCRIPT, ("// EXTRA", "note = '';"), ("FIRST,", "FIRST, DELETE,")
    table = {"package.json": '{"type": "module", "elasticcode": {"module": "bank"}}', "tsconfig.json": "{}"}  # Node.js alone has no enums


class UnderDev(Development):
    def test_a_rename_stalls_an_actor_until_it_is_undone(self) -> None:
        self.commit({"bank.py": PYTHON, "pyproject.toml": '[tool.elasticcode]\nmodule = "bank"\nedition = 3\n'})
        dev = self.start("flowcli dev")
        dev.expect("Watching")
        Actor("bank.Account", "ada").pay(100)
        self.edit("bank.py", "balance", "credit")
        dev.expect("reloaded")
        call = Actor("bank.Account", "ada").show.submit()
        dev.expect("stalled: changed_type.*balance was removed")
        self.assertEqual(Actor("bank.Account", "bob").show(), 0)
        self.edit("bank.py", "credit", "balance")
        self.assertEqual(call.get(), 100)

    def test_a_flag_keeps_the_values_of_edition_1(self) -> None:
        self.commit({"prices.py": "from decimal import Decimal\ndef kind(price: Decimal): return type(price).__name__\n"})
        self.start("flowcli dev -m prices --edition 1").expect("Watching")
        self.assertEqual(self.call("prices.kind", '"2.50"'), "str")
