"""Class defaults, private aliases and deep states of actors. Workers share this code with testing.local."""

from __future__ import annotations

import json
import sys
import threading
import unittest
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Callable, ClassVar
from unittest import mock

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from elasticcode import Actor, actor, durable, testing  # noqa: E402
from elasticcode._durable._transaction import Activation, Rejected, Transaction  # noqa: E402
from elasticcode._testing._payloads import encode  # noqa: E402
from elasticcode._values import _edition  # noqa: E402


@dataclass
class Basket:
    items: list[str] = field(default_factory=list)


class Cart:
    basket: Basket = Basket()
    shared: ClassVar[list[str]] = []
    lock = threading.Lock()


class FilledCart(Cart):
    def __init__(self) -> None:
        self.basket.items.append("bag")


@actor(run_ahead=True)
class Board:
    def __init__(self) -> None:
        self.rows = [{"n": 0}]
        self._first: dict[str, int] | None = None

    def score(self) -> int:
        self._first = self._first or self.rows[0]
        self._first["n"] += 1
        return self.rows[0]["n"]

    @durable
    async def reset(self) -> None:
        self.rows = [{"n": 10}]


class Loaded:
    """An instance and its stored state."""

    def __init__(self, cls: type) -> None:
        self.activation, self.state = Activation(Transaction(cls, "a"), encode, lambda _: []), b"null"

    def call(self, method: Callable[[Any], object]) -> Any:
        self.activation.load(json.loads(self.state))
        method(self.activation.instance)
        self.state = self.activation.changed(initial=True) or self.state
        return json.loads(self.state)


@mock.patch.object(_edition, "own", lambda: 2)
class Declared(unittest.TestCase):
    def test_a_class_default_is_copied_and_is_stored_once_it_changes(self) -> None:
        ada, bob = Loaded(Cart), Loaded(Cart)
        self.assertIsNone(ada.call(lambda cart: cart.basket))
        self.assertEqual(ada.call(lambda cart: cart.basket.items.append("tea")), {"basket": {"items": ["tea"]}})
        self.assertEqual(bob.call(lambda cart: cart.basket.items.append("jam")), {"basket": {"items": ["jam"]}})
        self.assertEqual(ada.call(lambda cart: cart.basket.items.clear()), {"basket": {"items": []}})

    def test_the_constructor_changes_its_own_copy(self) -> None:
        for _ in range(2):
            self.assertEqual(Loaded(FilledCart).call(repr), {"basket": {"items": ["bag"]}})

    def test_class_variables_and_locks_stay_shared(self) -> None:
        Loaded(Cart).call(lambda cart: self.assertEqual(list(vars(cart)), ["basket"]))

    def test_an_alias_of_a_class_default_keeps_its_writes(self) -> None:
        ada = Loaded(Cart)
        ada.call(lambda cart: setattr(cart, "_add", cart.basket.items.append))
        ada.call(lambda cart: cart._add("tea"))
        self.assertEqual(ada.call(lambda cart: cart._add("jam")), {"basket": {"items": ["tea", "jam"]}})

    def test_an_aliased_object_keeps_its_undeclared_fields(self) -> None:
        ada = Loaded(Cart)
        ada.state = b'{"basket":{"items":[],"newer":1}}'
        ada.call(lambda cart: setattr(cart, "_items", cart.basket.items))
        self.assertEqual(ada.call(lambda cart: cart._items.append("tea")), {"basket": {"items": ["tea"], "newer": 1}})

    def test_a_state_is_refused_before_it_is_too_deep_to_load(self) -> None:
        def deepen(board: Any) -> None:
            for _ in range(50):
                board.rows = {'"][': board.rows}

        board = Loaded(Board)
        with self.assertRaisesRegex(Rejected, "nested too deeply"):
            for _ in range(1000):
                board.call(deepen)
        self.assertEqual(board.call(lambda board: board.rows.clear()), {"rows": {}})


class Local(unittest.TestCase):
    def test_an_alias_lasts_until_another_instance_writes(self) -> None:
        with testing.local(Board):
            board = Actor(Board, "a")
            self.assertEqual([board.score(), board.score(), board.reset(), board.score()], [1, 2, None, 11])


if __name__ == "__main__":
    unittest.main()
