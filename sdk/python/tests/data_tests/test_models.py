"""Constraints, unset fields and schemas, with pydantic and msgspec."""

import dataclasses
import sys
import unittest
from datetime import date
from decimal import Decimal
from pathlib import Path
from typing import Annotated, Any, Optional

import msgspec
import pydantic
from annotated_types import Len, Predicate
from pydantic import Field

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from test_edition3 import module_of, state_after  # noqa: E402

from elasticcode import Socket, testing  # noqa: E402
from elasticcode._values._declarations import Declaration  # noqa: E402
from elasticcode._values._rejection import Rejected  # noqa: E402
from elasticcode._values._schema import schema_of  # noqa: E402
from elasticcode._values._unusable import unusable  # noqa: E402


def declared(hint: Any, edition: int = 3) -> Declaration:
    def function(value: hint) -> hint: ...

    return Declaration(function, edition=edition)


@dataclasses.dataclass
class Line:
    count: pydantic.PositiveInt


class Search(pydantic.BaseModel):
    """What to look for."""

    text: str = Field(min_length=1, description="The words.")


class Constraints(unittest.TestCase):
    def test_only_edition_3_checks_them(self) -> None:
        for hint, good, bad, message in (
            (Annotated[int, Field(le=100)], 100, 101, "expected at most 100, got 101"),
            (Annotated[Optional[int], Field(gt=0)], None, 0, "greater than 0"),
            (Annotated[date, Field(ge=date(2026, 1, 1))], "2026-01-01", "2025-12-31", "at least 2026-01-01"),
            (list[Line], [{"count": 1}], [{"count": 0}], r"\[0\].count: expected a value greater than 0"),
            (dict[pydantic.PositiveInt, str], {"1": ""}, {"0": ""}, "invalid key"),
            (Annotated[list[int], Len(1, 2)], [1], [], "a length of at least 1"),
            (pydantic.constr(pattern="^a"), "ab", "b", "should match pattern"),
            (pydantic.condecimal(decimal_places=1), "1.1", "1.11", "decimal place"),
            (pydantic.FiniteFloat, 1, float("inf"), "finite"),
            (Annotated[str, Predicate(str.islower)], "a", "A", "islower"),
            (Annotated[int, msgspec.Meta(multiple_of=2)], 2, 3, "multiple of 2"),
        ):
            with self.subTest(hint):
                self.assertEqual(declared(hint).read_arguments([good], {}), declared(hint, 2).read_arguments([good], {}))
                declared(hint, 2).read_arguments([bad], {})
                self.assertRaisesRegex(Rejected, f"^argument value.*{message}.*; ", declared(hint).read_arguments, [bad], {})
                self.assertRaisesRegex(Rejected, f"^result.*{message}", declared(hint).check_result, bad)

    def test_a_validator_does_not_change_a_value(self) -> None:
        self.assertEqual(declared(Annotated[str, pydantic.AfterValidator(str.upper)]).read_arguments(["a"], {}), (["a"], {}))

    def test_pydantic_reads_its_own_types(self) -> None:
        for hint, bad in ((pydantic.HttpUrl, "ftp://a"), (pydantic.AwareDatetime, "2026-03-01T00:00:00")):
            self.assertRaisesRegex(Rejected, f"^argument value: invalid {hint.__name__}", declared(hint).read_arguments, [bad], {})

    def test_schemas_have_descriptions_and_bounds(self) -> None:
        def find(search: Search, limit: Annotated[Optional[int], Field(le=100, description="How many.")], tags: Annotated[list[str], Len(1), "Labels."], url: pydantic.HttpUrl): ...

        schema = schema_of(Declaration(find, edition=3))
        self.assertEqual(schema["properties"]["limit"], {"anyOf": [{"type": "integer", "maximum": 100}, {"type": "null"}], "description": "How many."})
        self.assertEqual(schema["properties"]["tags"], {"type": "array", "items": {"type": "string"}, "minItems": 1, "description": "Labels."})
        self.assertEqual(schema["properties"]["url"]["format"], "uri")
        text = {"type": "string", "minLength": 1, "description": "The words."}
        self.assertEqual(schema["$defs"], {"Search": {"type": "object", "properties": {"text": text}, "required": ["text"], "description": "What to look for."}})


ORDERS = """
    import uuid
    from pydantic import BaseModel, Field, model_validator
    class Card(BaseModel):
        kind: Literal["card"] = "card"
    class Cash(BaseModel):
        kind: Literal["cash", "coins"] = "cash"
    class Order(BaseModel):
        id: uuid.UUID = Field(default_factory=uuid.uuid4)
        notes: list[str] = []
        price: Decimal = 0
        payment: Union[Card, Cash] = Field(discriminator="kind")
    def take(order: Order): return [str(order.id), order.notes, order.payment.kind, "price" in order.model_fields_set]
    def give(order: Order) -> Order: return order
    def plan(order: Order): return Socket(take).step(order=order)
    @durable
    async def again(order: Order, first: bool = True): return continue_as_new(order, False) if first else await Socket(take).submit(order)
    class Migrated(BaseModel):
        name: str
        @model_validator(mode="before")
        @classmethod
        def rename(cls, data): return {"name": data["title"]} if "title" in data else data
    @actor
    class Customer:
        order: Order
        migrated: Migrated
        def change(self): self.migrated.name = "new"
"""


class Fields(unittest.TestCase):
    def test_only_constant_defaults_are_left_to_the_receiver(self) -> None:
        for edition in (2, 3):
            with testing.local(module := module_of(self, edition, ORDERS)):
                order = module.Order(payment=module.Cash())
                order.notes.append("fragile")
                for send in (Socket(module.take), Socket(module.plan), Socket(module.again), Socket(module.take).step().run):
                    self.assertEqual(send(order), [str(order.id), ["fragile"], "cash", edition == 2])
                self.assertEqual(Decimal(Socket(f"{module.__name__}.give")(order)["price"]), 0)

    def test_a_model_keeps_unknown_stored_fields_unless_it_migrates_them(self) -> None:
        order = {"id": "00000000-0000-0000-0000-000000000001", "notes": [], "price": "1", "payment": {"kind": "card", "bank": "a"}, "gift": True}
        state = state_after(module_of(self, 2, ORDERS).Customer, "change", {"order": order, "migrated": {"title": "old"}})
        self.assertEqual(state, {"order": order, "migrated": {"name": "new"}})


class Unusable(unittest.TestCase):
    def test_a_value_for_base_model_is_refused_with_a_remedy(self) -> None:
        types = declared(list[pydantic.BaseModel])
        self.assertEqual(schema_of(types)["x-returns"], {"type": "array", "items": {}})
        self.assertRaisesRegex(Rejected, "BaseModel itself has no fields; declare", types.read_arguments, [[{}]], {})

    def test_a_model_with_an_undefined_name_is_reported(self) -> None:
        incomplete = pydantic.create_model("Incomplete", part=("Missing", ...))
        self.assertEqual([len(list(unusable(declared(hint).result))) for hint in (incomplete, Search, Line)], [1, 0, 0])
