"""Writes the cases in Python. The other languages have the same functions.

Each case has a class whose method `add` adds to the amount, and returns it with the spare value. That value is the
largest addition, or -1 in code without it. A call that waits for the change ends by adding to the amount.
"""

from __future__ import annotations

from .table import DURABLE, METHODS, STATES, Case, Shape

FILES = {"pyproject.toml": '[tool.elasticcode]\napp = "shop"\nedition = 3\n'}
MAIN = "shop.py"
HEADER = """\
from dataclasses import dataclass
from typing import Union
from elasticcode import Actor, Event, StoredMap, actor, durable, event, patched, step, this_call

@durable
async def anchor():
    await event("go")
"""
TYPES = {"integer": "int", "number": "Union[int, float]", "text": "str"}


def read(shape: Shape, value: str) -> str:
    return f"int({value})" if shape.type == "text" else f"{value} // {shape.scale}" if shape.scale > 1 else value


def write(shape: Shape, amount: object) -> str:
    return f"str({amount})" if shape.type == "text" else f"({amount}) * {shape.scale}"


def source(case: Case, shape: Shape) -> str:
    state = shape if case.thing in STATES else Shape("sum", "sum", "number")
    default = repr(str(state.default) if state.type == "text" else state.default)
    fields = [(state.name, TYPES[state.type], default), *[("spare", "int", "0")] * state.spare]
    declarations = "".join(f"    {name}: {kind} = {value}\n" for name, kind, value in fields)
    text, place, prepare, settings = "", "self.{}", "pass", []
    if case.thing == "nested field":
        text, place = f"@dataclass\nclass Box{case.name}:\n{declarations}", "self.box.{}"
        declarations = f"    box: Box{case.name}\n    def __init__(self):\n        self.box = Box{case.name}()\n"
    elif case.thing == "map":
        declarations, place = "".join(f"    {name}: StoredMap[str, {kind}]\n" for name, kind, _ in fields), "self.{}['key']"
        prepare = "; ".join(f"self.{name}.setdefault('key', {value})" for name, _, value in fields)
    elif case.thing == "index":
        settings.append(f"index={[name for name, _, _ in fields]}")
    if shape.name != shape.stored:
        settings.append(f"names={ {shape.name: shape.stored} }")
    if shape.source:
        settings.append(f"convert={{{shape.name!r}: ({shape.source.stored!r}, lambda old: {'1 // 0' if shape.raises else write(shape, read(shape.source, 'old'))})}}")
    amount, spare = place.format(state.name), place.format("spare") if state.spare else "spare"
    return f"""
{text}
@actor({", ".join(settings)})
class {case.name}:
{declarations}
    def add(self, n):
        {prepare}
        {amount} = {write(state, read(state, amount) + " + n")}
        {spare} = {f"max({spare}, n)" if state.spare else -1}
        return [{read(state, amount)}, {spare}]
{waiting(case, shape)}"""


def waiting(case: Case, shape: Shape) -> str:
    if case.thing == "argument":
        return f"    def later(self, {shape.name}: {TYPES[shape.type]} = {shape.default}{', spare: int = 0' * shape.spare}):\n        self.sum += {shape.name}\n"
    if case.thing in METHODS:
        names = [shape.name, *["spare"] * shape.spare]
        return "".join(f"    def {name}(self):\n        self.sum *= 2\n" for name in names) + f"    def arm(self):\n        this_call().remind(self.{names[-1]}, after='1ms')\n"
    if case.thing not in DURABLE:
        return ""
    old, new = "await step('price', lambda: n)", "await step('price', lambda: 100 * n) / 100"
    branches = {"old": old, "new": new, "patched": f"{new} if patched({case.name!r}) else {old}", "unguarded": new.replace("price", "cost")}
    return f"""
@durable
async def run{case.name}(id, n):
    amount = {branches[shape.branch] if case.thing == "journal" else f"await event(Event('amount', {TYPES[shape.type]}))"}
    await event("go")
    await Actor({case.name}, id).add.submit(amount)
"""
