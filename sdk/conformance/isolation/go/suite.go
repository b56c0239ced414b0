// The functions of test_isolation.py, which describes their requests.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"log/slog"
	"net"
	"os"
	"reflect"
	"strings"
	"sync"
	"time"

	"github.com/elasticcode/flow/sdk/go/flow"
)

const (
	echo  = flow.Socket[string, string]("probes.echo")
	wake  = flow.Method[flow.None, flow.None]("probes.Owner.wake")
	notes = flow.StoredMap[string, string]("notes")
)

type (
	owner   struct{}
	hookKey struct{}
	object  = map[string]any
)

type request struct {
	Case     string   `json:"case"`
	Marker   string   `json:"marker"`
	Port     int      `json:"port"`
	Peers    int      `json:"peers"`
	Probes   []string `json:"probes"`
	Once     string   `json:"once"`
	Writes   bool     `json:"writes"`
	Leaves   []string `json:"leaves"`
	Inherits string   `json:"inherits"`
	Ending   string   `json:"ending"`
	Limit    *float64 `json:"limit"`
}

var cases, leftovers sync.Map

func main() {
	hook, err := os.ReadFile("hook.txt")
	if err != nil {
		log.Fatal(err)
	}
	var hooks []flow.Middleware
	if string(hook) != "none" {
		hooks = append(hooks, func(ctx context.Context, _ flow.Invocation, next func(context.Context) error) error {
			return next(context.WithValue(ctx, hookKey{}, ctx))
		})
	}
	method := func(_ *owner, tx *flow.Tx, r request) (string, error) { return run(tx, r) }
	handlers := []flow.Handler{
		flow.ForAll(flow.Around(hooks...)),
		flow.HandleTask(echo, func(_ context.Context, label string) (string, error) { return label, nil }),
		flow.HandleTask("probes.crowd", crowd),
		flow.HandleTask("probes.sync_task", run),
		flow.HandleDurable("probes.sync_step", inStep),
		flow.HandleMethod("probes.Owner.sync_method", method),
		flow.HandleMethod("probes.Owner.sync_readonly", method, flow.ReadOnly()),
		flow.HandleMethod(wake, func(*owner, *flow.Tx, flow.None) (flow.None, error) { return flow.None{}, nil }),
		flow.HandleMethod("probes.Owner.create", func(_ *owner, tx *flow.Tx, marker string) (flow.None, error) {
			notes.Set(tx, "owner", marker)
			return flow.None{}, nil
		}),
	}
	flow.Main(handlers...)
}

func crowd(ctx context.Context, visitor string) (object, error) {
	err := flow.ThisCall(ctx).SetTag("visitor", visitor)
	time.Sleep(10 * time.Millisecond)
	return object{"pid": os.Getpid(), "tags": flow.ThisCall(ctx).Tags()}, err
}

func inStep(d *flow.Durable, r request) (string, error) {
	options := []flow.Option{flow.Retries(0)}
	if r.Limit != nil {
		options = append(options, flow.TimeLimit(time.Duration(*r.Limit*float64(time.Second))))
	}
	return flow.Step(d, r.Marker, run, r, options...).Wait(d)
}

// A visit has one call's probes.
type visit struct {
	request
	tx   *flow.Tx // nil outside a method
	seen map[string]object
}

func run(ctx context.Context, r request) (string, error) {
	hooked, isHooked := ctx.Value(hookKey{}).(context.Context)
	v := &visit{request: r, seen: map[string]object{"function": {"hooked": isHooked}}}
	v.tx, _ = ctx.(*flow.Tx)
	leftovers.Store(r.Marker, func() {
		for _, probe := range r.Leaves {
			v.observe(ctx, probe)
		}
	})
	if r.Ending == "time limit" {
		<-ctx.Done()
		return "", ctx.Err()
	}
	if err := v.meet(ctx); err != nil {
		return "", err
	}
	if leftover, ok := leftovers.Load(r.Inherits); ok {
		leftover.(func())()
	}
	create, _ := cases.LoadOrStore(r.Case, sync.OnceValue(func() *carriers { return newCarriers(r.Peers) }))
	c := create.(func() *carriers)()
	for _, probe := range r.Probes {
		carrier, _, _ := strings.Cut(probe, ".")
		used := ctx
		if carrier == "hook" {
			used = hooked
		}
		c.carry(carrier, func() { v.seen[probe] = v.observe(used, probe) })
	}
	err := v.meet(ctx)
	switch r.Ending {
	case "deletion":
		c.carry("emitter", v.tx.DeleteState)
	case "error":
		err = errors.New(r.Marker)
	}
	return r.Marker, err
}

func (v *visit) meet(ctx context.Context) error {
	conn, err := net.Dial("tcp", fmt.Sprint("127.0.0.1:", v.Port))
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	if err := json.NewEncoder(conn).Encode(object{"marker": v.Marker, "pid": os.Getpid(), "seen": v.seen}); err != nil {
		return err
	}
	_, err = io.ReadAll(conn)
	return err
}

func (v *visit) observe(ctx context.Context, probe string) object {
	label, call, seen := v.Marker+":"+probe, flow.ThisCall(ctx), object{}
	once := probe == v.Once || strings.HasPrefix(probe, "late")
	slog.InfoContext(ctx, "logger="+label)
	for _, field := range reflect.VisibleFields(reflect.TypeOf(call)) {
		if field.IsExported() {
			seen[field.Name] = reflect.ValueOf(call).FieldByIndex(field.Index).Interface()
		}
	}
	var last string
	callMethods(seen, call, map[string][]any{
		"Emit": {label}, "EmitWithCheckpoint": {label, v.Marker}, "LastCheckpoint": {&last}, "SetCost": {1},
		"DeleteTag": {"visitor"}, "SetTag": {"visitor", v.Marker}, "Tag": {"tenant"}, "Tags": {},
		"Checkpoint": nil, "Client": nil, "Progress": nil,
	})
	// The checkpoint follows the items, because it waits until all are stored.
	seen["Checkpoint"], seen["last"] = invoke(call.Checkpoint, v.Marker), last
	if once {
		call.Progress(1, 2, v.Marker)
	}
	if v.tx == nil {
		_, err := echo.Enqueue(context.WithoutCancel(ctx), call.Client(), label)
		seen["submit"] = fmt.Sprint(err)
		return seen
	}
	seen["read"] = invoke(notes.Get, v.tx, "owner")
	arguments := map[string][]any{
		"ActorID": {}, "Subject": {}, "Visits": {}, "Err": {}, "Deadline": {}, "SetCost": {1},
		"DeleteTag": {"visitor"}, "SetTag": {"visitor", v.Marker}, "Tag": {"tenant"}, "Tags": {},
		"Done": nil, "Value": nil, "DeleteState": nil, "Notify": nil, "CancelReminder": nil, "Remind": nil, "RemindEvery": nil,
	}
	callMethods(seen, v.tx, arguments)
	if v.Writes && v.Ending != "deletion" { // a method cannot do both
		seen["Notify"] = invoke(v.tx.Notify, label)
	}
	if v.Writes {
		seen["write"] = invoke(notes.Set, v.tx, label, label)
		seen["submit"] = invoke(func() { echo.Submit(v.tx, label) })
	}
	if v.Writes && once {
		const month = 30 * 24 * time.Hour
		v.seen["function"]["remind"] = []any{invoke(v.tx.RemindEvery, wake, month), invoke(v.tx.CancelReminder, wake), invoke(v.tx.Remind, wake, month)}
	}
	return seen
}

// callMethods calls each method of a value. If its arguments are nil, the visit calls it elsewhere.
func callMethods(seen object, value any, arguments map[string][]any) {
	v := reflect.ValueOf(value)
	for i := range v.NumMethod() {
		name := v.Type().Method(i).Name
		if args, ok := arguments[name]; !ok {
			panic("add the arguments of " + name)
		} else if args != nil {
			seen[name] = invoke(v.Method(i).Interface(), args...)
		}
	}
}

// invoke returns the results of a function, or its panic.
func invoke(function any, args ...any) (results []string) {
	defer func() {
		if failure := recover(); failure != nil {
			results = []string{fmt.Sprint("failed: ", failure)}
		}
	}()
	var in []reflect.Value
	for _, arg := range args {
		in = append(in, reflect.ValueOf(arg))
	}
	for _, out := range reflect.ValueOf(function).Call(in) {
		results = append(results, fmt.Sprint(out))
	}
	return results
}
