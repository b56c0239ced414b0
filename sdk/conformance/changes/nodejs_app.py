"""Writes the cases as declarations of the TypeScript SDK. See python_app.py."""

from __future__ import annotations

from .table import DURABLE, METHODS, STATES, Case, Shape

FILES = {"package.json": '{"name": "shop", "type": "module", "elasticcode": {"app": "shop.js", "edition": 3}}'}
MAIN = "shop.js"
HEADER = """\
import { Event, StoredMap, actor, durable, event, patched, step, thisCall } from "elasticcode";

const schema = (fits) => ({ "~standard": { version: 1, vendor: "test", validate: (value) => (fits(value) ? { value } : { issues: [{ message: "does not fit" }] }) } });

export const anchor = durable({ name: "shop.anchor", async run() { await event("go"); } });
"""
TESTS = {"integer": "Number.isInteger", "number": "Number.isFinite"}


def source(case: Case, shape: Shape) -> str:
    state = shape if case.thing in STATES else Shape("sum", "sum")
    fields = {state.name: state.default, **({"spare": 0} if state.spare else {})}
    declarations, get, put, settings = " ".join(f"{name} = {value};" for name, value in fields.items()), "this.{}", "this.{} = {};", ""
    if case.thing == "nested field":
        declarations, get, put = f"box = {fields};", "(this.box.{} ?? 0)", "this.box.{} = {};"
    elif case.thing == "map":
        declarations, get, put = " ".join(f"{name} = new StoredMap();" for name in fields), "((await this.{}.get('key')) ?? 0)", "this.{}.set('key', {});"
    elif case.thing == "index":
        settings += f"index: {list(fields)}, "
    if shape.name != shape.stored:
        settings += f"names: { {shape.name: shape.stored} }, "
    if shape.source:
        settings += f"convert: {{ {shape.name}: ['{shape.source.stored}', (old) => {'old.no.such' if shape.raises else f'old * {shape.scale} / {shape.source.scale}'}] }}, "
    methods = waiting_methods(case, shape)
    return f"""
export const {case.name} = actor({{
  name: "shop.{case.name}", {settings}
  methods: {{ add: {{}}, {", ".join(f"{name}: {{ {options} }}" for name, options, _ in methods)} }},
  class: class {{
    {declarations}
    async add(n) {{
      const amount = {get.format(state.name)} / {state.scale} + n, spare = {f"Math.max({get.format('spare')}, n)" if state.spare else -1};
      {put.format(state.name, f"amount * {state.scale}")} {put.format("spare", "spare") * state.spare}
      return [amount, spare];
    }}
    {" ".join(name + body for name, _, body in methods)}
  }},
}});
{durable(case, shape) if case.thing in DURABLE else ""}"""


def waiting_methods(case: Case, shape: Shape) -> list[tuple[str, str, str]]:
    """Returns the name, options and code of each method."""
    names = [shape.name, *["spare"] * shape.spare]
    if case.thing == "argument":
        fits = f"(input) => {TESTS[shape.type]}(input.{shape.name}) && Object.keys(input).every((name) => {names}.includes(name))"
        return [("later", f"input: schema({fits})", f"(input) {{ this.sum += input.{shape.name}; }}")]
    if case.thing in METHODS:
        return [*((name, "", "() { this.sum *= 2; }") for name in names), ("arm", "", f"() {{ thisCall().remind(this.{names[-1]}, {{ after: '1ms' }}); }}")]
    return []


def durable(case: Case, shape: Shape) -> str:
    old, new = "await step('price', () => n)", "(await step('price', () => 100 * n)) / 100"
    branches = {"old": old, "new": new, "patched": f"patched('{case.name}') ? {new} : {old}", "unguarded": new.replace("price", "cost")}
    return f"""
export const run{case.name} = durable({{ name: "shop.run{case.name}", async run({{ id, n }}) {{
  const amount = {branches[shape.branch] if case.thing == "journal" else f"await event(new Event('amount', schema({TESTS[shape.type]})))"};
  await event("go");
  await {case.name}.get(id).add.run(amount);
}} }});
"""
