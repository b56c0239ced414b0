package flow

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/elasticcode/flow/sdk/go/internal/schema"
)

const (
	edition          = 3
	maxConcurrency   = 50_000 // as messages.MaxNodeConcurrency
	actorIDParameter = "actor_id"
	inputParameter   = "input" // of a function whose input is not a struct
)

// workerOptions names the options of handlers that are not settings of their sockets.
var workerOptions = []string{"readonly", "pure", "uses", "convert_field", "around", "context_deadline", "ignore_unknown_fields", "node_concurrency", "subscribe"}

// An app has a program's functions, by name.
type app map[string]*function

func newApp(handlers []Handler) (app, error) {
	functions, err := functionsOf(handlers)
	if err != nil {
		return nil, err
	}
	if len(functions) == 0 {
		return nil, errors.New("the program has no handlers")
	}
	a, states := app{}, map[string]reflect.Type{}
	var errs []error
	for _, f := range functions {
		err := f.check()
		if other := states[classOf(f.name)]; f.state != nil && other != nil && other != f.state {
			err = fmt.Errorf("the methods of one class have different state types: %v and %v", other, f.state)
		} else if a[f.name] != nil {
			err = errors.New("the name has two handlers")
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", f.name, err))
		}
		if a[f.name] = f; f.state != nil {
			states[classOf(f.name)] = f.state
		}
	}
	return a, errors.Join(errs...)
}

func classOf(method string) string { return method[:max(strings.LastIndexByte(method, '.'), 0)] }

func (f *function) check() error {
	for _, o := range f.options[f.inherited:] {
		if err := o.check(f.place); err != nil {
			return err
		}
	}
	if err := cmp.Or(checkExported("the input", f.in), checkExported("the result", f.out)); err != nil {
		return err
	}
	switch {
	case slices.Contains(strings.Split(f.name, "."), "") || strings.ContainsAny(f.name, "@?*/ "):
		return errors.New("a name must be words that are separated by dots, such as shop.charge")
	case slices.ContainsFunc(f.middleware, func(m Middleware) bool { return m == nil }):
		return errors.New("a middleware is nil")
	case f.state == nil:
		return nil
	case classOf(f.name) == "":
		return errors.New("a method's name must include its class, such as shop.Stock.hold")
	case f.state.Kind() != reflect.Struct:
		return fmt.Errorf("the state must be a struct, not %v", f.state)
	case hasField(f.in, actorIDParameter):
		return errors.New("the input cannot have a field named " + actorIDParameter)
	}
	if name := schema.Unexported(f.state); name != "" {
		return fmt.Errorf("the state's field %s is unexported, so its value would be lost; export it, or add the tag `json:\"-\"`", name)
	}
	return f.checkIndexes()
}

// manifest returns the JSON form of flow.v1.Manifest.
func (a app) manifest(strict bool) []byte {
	var functions, sockets []object
	hasSchema := map[string]bool{} // by class
	for _, name := range slices.Sorted(maps.Keys(a)) {
		described := a.describe(a[name])
		if a[name].state != nil && !hasSchema[classOf(name)] {
			described["stateSchema"], hasSchema[classOf(name)] = a.stateSchema(a[name]), true
		}
		if strict { // a node of an earlier release refuses the member
			described["argumentSchema"] = a[name].argumentSchema()
		}
		functions = append(functions, described)
		sockets = append(sockets, object{"name": name, "socket": object{"function": name}})
	}
	return mustMarshal(object{"functions": functions, "sockets": sockets, "warnings": a.warnings()})
}

// describe returns the JSON form of flow.v1.Function.
func (a app) describe(f *function) object {
	parameters, properties := []object{}, object{}
	add := func(name, kind, defaultText string, t reflect.Type) {
		annotation := schema.Annotation(t)
		switch schema.Indirect(t) {
		case reflect.TypeFor[Bytes]():
			annotation = "bytes | None"
		case reflect.TypeFor[File]():
			annotation = "elasticcode.File | None"
		}
		parameters, properties[name] = append(parameters, object{"name": name, "kind": kind, "type": annotation, "defaultText": defaultText}), schema.Of(t)
	}
	if f.state != nil {
		parameters = append(parameters, object{"name": actorIDParameter, "kind": "POSITIONAL_OR_KEYWORD", "type": "str | int"})
	}
	for _, field := range f.fields {
		add(field.Name, "KEYWORD_ONLY", "undefined", field.Type) // a call can omit it, but a gate waits for it
	}
	if len(f.fields) > 0 && f.has("ignore_unknown_fields") {
		name := "ignored"
		for properties[name] != nil {
			name += "_"
		}
		parameters = append(parameters, object{"name": name, "kind": "VAR_KEYWORD"})
	}
	if len(f.fields) == 0 && f.in != reflect.TypeFor[None]() {
		add(inputParameter, "POSITIONAL_OR_KEYWORD", "", f.in)
		if last := parameters[len(parameters)-1]; f.isBatch { // a node expects the function's own annotation
			last["type"] = fmt.Sprintf("list[%s]", last["type"])
		}
	}
	described := object{"name": f.name, "kind": "FUNCTION_" + strings.ToUpper(f.kind), "edition": edition, "parameters": parameters, "settings": a.settings(f),
		"inputSchema": string(mustMarshal(object{"properties": properties, "x-returns": schema.Of(f.out)}))}
	for _, o := range f.options {
		if o.name == "node_concurrency" {
			described["nodeConcurrency"] = o.value
		}
	}
	return described
}

func (a app) settings(f *function) (settings []object) {
	options := slices.Clone(joinNoRetry(f.options))
	if f.state != nil { // these settings belong to the class
		for _, name := range slices.Sorted(maps.Keys(a)) {
			for _, o := range a[name].options {
				if (o.name == "expire" || o.name == "max_waiting") && name != f.name && classOf(name) == classOf(f.name) {
					options = slices.Insert(options, 0, o)
				}
			}
		}
	}
	for _, o := range options {
		if o.name != "" && !o.isIndex() && !slices.Contains(workerOptions, o.name) {
			settings = append(settings, object{"name": o.name, "value": o.text()})
		}
	}
	if f.limits != nil {
		settings = append(settings, object{"name": "limits", "value": string(mustMarshal(f.limits))})
	}
	return slices.Concat(settings, f.topics, a.indexSettings(f))
}
