"""Writes the cases in Go. See python_app.py."""

from __future__ import annotations

from .table import DURABLE, METHODS, STATES, Case, Shape

FILES = {"go.mod": "module shop\n\ngo 1.24\n"}
MAIN = "shop.go"
HEADER = """\
package main

import ("context"; "fmt"; "strconv"; "time"; "github.com/elasticcode/flow/sdk/go/flow")

type None = flow.None
type Order struct { ID string `json:"id"`; N float64 `json:"n"` }

var handlers = []flow.Handler{flow.HandleDurable(flow.Socket[None, None]("shop.anchor"), func(d *flow.Durable, _ None) (None, error) { return None{}, proceed(d) })}

func main() { flow.Main(handlers...) }
func serve(h flow.Handler) { handlers = append(handlers, h) }
func number(v any) float64 { n, _ := strconv.ParseFloat(fmt.Sprint(v), 64); return n }
func proceed(d *flow.Durable) error { _, err := flow.Event[any]("go").Wait(d, 24*time.Hour); return err }

func price(d *flow.Durable, name string, n, scale float64) (float64, error) {
    scaled, err := flow.Step(d, name, func(_ context.Context, n float64) (float64, error) { return n * scale, nil }, n).Wait(d)
    return scaled / scale, err
}
"""
TYPES = {"integer": "int", "number": "float64", "text": "string"}


def write(shape: Shape, amount: str) -> str:
    return f"{'fmt.Sprint' if shape.type == 'text' else TYPES[shape.type]}({amount} * {shape.scale})"


def fields(shape: Shape) -> list[Shape]:
    return [shape, *[Shape("spare", "spare")] * shape.spare]


def struct(shape: Shape) -> str:
    return "struct { " + "; ".join(f'{each.name.title()} {TYPES[each.type]} `json:"{each.stored}"`' for each in fields(shape)) + " }"


def source(case: Case, shape: Shape) -> str:
    state = shape if case.thing in STATES else Shape("sum", "sum", "number")
    declaration, place, options, load, store = struct(state), "s.", "", "", ""
    if case.thing == "nested field":
        declaration, place = f'struct {{ Box {declaration} `json:"box"` }}', "s.Box."
    elif case.thing == "map":
        declaration, place = "struct{}", ""
        for each in fields(state):
            stored = f'flow.StoredMap[string, {TYPES[each.type]}]("{each.stored}")'
            options += f", flow.Uses({stored})"
            load += f'{each.name.title()}, _, err := {stored}.Get(tx, "key"); if err != nil {{ return nil, err }}; '
            store += f'{stored}.Set(tx, "key", {each.name.title()}); '
    elif case.thing == "index":
        options += ", flow.Index(" + ", ".join(f'"{each.stored}"' for each in fields(state)) + ")"
    if old := shape.source:
        result = "0, strconv.ErrRange" if shape.raises else write(shape, f"number(old) / {old.scale}") + ", nil"
        options += f', flow.Convert("{shape.stored}", "{old.stored}", func(old {TYPES[old.type]}) ({TYPES[shape.type]}, error) {{ return {result} }})'
    return f"""
type {case.name} {declaration}

func init() {{
    const add = flow.Method[float64, []float64]("shop.{case.name}.add")
    serve(flow.HandleMethod(add, func(s *{case.name}, tx *flow.Tx, n float64) ([]float64, error) {{
        {load}
        amount, spare := number({place}{state.name.title()}) / {state.scale} + n, {f"max({place}Spare, int(n))" if state.spare else -1}
        {place}{state.name.title()} = {write(state, "amount")}; {f"{place}Spare = spare" * state.spare}
        {store}
        return []float64{{amount, float64(spare)}}, nil
    }}{options}))
    {waiting(case, shape)}
}}
"""


def waiting(case: Case, shape: Shape) -> str:
    def method(name: str, body: str, takes: str = "None") -> str:
        function = f"func(s *{case.name}, tx *flow.Tx, in {takes}) (None, error) {{ {body}; return None{{}}, nil }}"
        return f'serve(flow.HandleMethod(flow.Method[{takes}, None]("shop.{case.name}.{name}"), {function}))\n'

    if case.thing == "argument":
        return method("later", f"s.Sum += number(in.{shape.name.title()})", struct(shape))
    if case.thing in METHODS:
        remind = f'tx.Remind("shop.{case.name}.{fields(shape)[-1].stored}", time.Millisecond)'
        return "".join(method(each.stored, "s.Sum *= 2") for each in fields(shape)) + method("arm", remind)
    if case.thing not in DURABLE:
        return ""
    scale = {"old": "1", "patched": f'map[bool]float64{{false: 1, true: 100}}[d.Patched("{case.name}")]'}.get(shape.branch, "100")
    step = f'price(d, "{"cost" if shape.branch == "unguarded" else "price"}", o.N, {scale})'
    answer = f'flow.Event[{TYPES[shape.type]}]("amount").Wait(d, 24*time.Hour)'
    return f"""serve(flow.HandleDurable(flow.Socket[Order, []float64]("shop.run{case.name}"), func(d *flow.Durable, o Order) ([]float64, error) {{
        amount, err := {step if case.thing == "journal" else answer}
        if err == nil {{ err = proceed(d) }}
        if err != nil {{ return nil, err }}
        return add.Call(d, o.ID, number(amount))
    }}))"""
