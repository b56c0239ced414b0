"""A client that does not know a socket's edition sends all fields of a model, and names the unset ones."""

import json
import sys
from pathlib import Path
from typing import Any, Optional

from pydantic import BaseModel, ConfigDict, Field

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from fake_node import WithFakeNode, status  # noqa: E402
from test_transactions import Connection  # noqa: E402

from elasticcode import Socket, pipeline  # noqa: E402


class Patch(BaseModel):
    model_config = ConfigDict(frozen=True)
    name: Optional[str] = None
    email: Optional[str] = Field(None, alias="e/mail")


class Team(BaseModel):
    members: dict[int, list[Patch]]
    roles: set[str] = set()


EVE = Patch(name="Eve")
FULL = '{"name":"Eve","e/mail":null}'


class UnknownEdition(WithFakeNode):
    def setUp(self) -> None:
        super().setUp()
        self.node.always["GetEdition"] = status(405)

    def row(self, *a: Any, **k: Any) -> tuple[str, str, Any]:
        connection = Connection()
        Socket("users.update").options(transaction=connection).enqueue(*a, **k)
        (row,) = connection.rows
        options = json.loads(row["options"])
        self.assertLessEqual(set(options), {"protectedTags"})  # a node of 0.7.0 rejects an option that it does not know
        return row["args"], row["kwargs"], [tag.split("flow.unset=")[1] for tag in options.get("protectedTags", ())] or None

    def test_a_row_names_the_unset_fields(self) -> None:
        self.assertEqual(self.row(1, EVE, patch=EVE), (f"[1,{FULL}]", f'{{"patch":{FULL}}}', ["/args/1/e~1mail", "/kwargs/patch/e~1mail"]))
        self.assertEqual(self.node.bodies("GetEdition"), [])

    def test_nested_fields_have_their_paths(self) -> None:
        self.assertEqual(self.row({None: Team(members={7: [Patch(), EVE]})})[2],
                         [f"/args/0/null/{path}" for path in ("members/7/0/name", "members/7/0/e~1mail", "members/7/1/e~1mail", "roles")])  # fmt: skip

    def test_the_members_of_a_set_keep_their_own_fields(self) -> None:
        args, _, unset = self.row({EVE, Patch(**{"name": "Eve", "e/mail": "z"})})
        self.assertEqual((json.loads(args)[0][1]["e/mail"], unset), (None, ["/args/0/1/e~1mail"]))

    def test_a_field_that_is_set_to_its_default_is_not_named(self) -> None:
        self.assertEqual(self.row(Patch(**{"name": "Eve", "e/mail": None})), (f"[{FULL}]", "{}", None))

    def test_a_call_in_an_outage_names_the_unset_fields(self) -> None:
        Socket("users.update").enqueue(EVE)
        Socket("users.update").enqueue(patch=EVE)
        self.assertEqual(
            [(body["data"], body["unset"]) for body in self.node.bodies("Submit")], [(f"[{FULL}]", ["/args/0/e~1mail"]), (f'{{"patch":{FULL}}}', ["/kwargs/patch/e~1mail"])]
        )

    def test_a_workflow_names_the_unset_fields(self) -> None:
        request, data = pipeline([Socket("users.update").step(patch=EVE), Socket("users.mail")])._request([EVE], None)
        in_step, in_data = request["unset"]
        part = json.loads(request["workflow"])
        for step in in_step.split("/")[2:-1]:
            part = part[int(step) if isinstance(part, list) else step]
        self.assertEqual((part, data, in_data), (json.loads(FULL), FULL, "/data/e~1mail"))

    def test_a_known_edition_needs_no_names(self) -> None:
        for edition, sent in ((2, FULL), (3, '{"name":"Eve"}')):
            self.node.always["GetEdition"] = status(200, json.dumps({"edition": 2, "projectEdition": edition}))
            self.assertEqual(Socket(f"v{edition}.update")._request([EVE], {}), ({"socket": f"v{edition}.update"}, f"[{sent}]"))
