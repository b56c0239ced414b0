package flow

import (
	"errors"
	"fmt"
	"reflect"

	"github.com/elasticcode/flow/sdk/go/internal/schema"
	"github.com/elasticcode/flow/sdk/go/internal/wire"
)

// probe responds to what flowcli asks about local code. The arguments are strings, and the first
// names a function.
func (a app) probe(call wire.Call) ([]byte, error) {
	arguments := make([]string, len(call.Arguments)-1)
	for i := range arguments {
		if err := unmarshal(call.Arguments[i], &arguments[i]); err != nil {
			return nil, err
		}
	}
	f, last := a[arguments[0]], []byte(arguments[len(arguments)-1])
	if f == nil {
		return marshal(nil)
	}
	var misfit error
	switch call.Function {
	case "?describe":
		described := a.describe(f)
		if f.state != nil {
			described["stateSchema"] = a.stateSchema(f)
		}
		return marshal(object{"function": described, "pure": f.has("pure")})
	case "?defaults": // only the names matter, because ?state_misfit checks the types
		members := object{}
		for _, field := range schema.Fields(f.state) {
			members[field.Name] = nil
		}
		return marshal(string(mustMarshal(members)))
	case "?unknown_fields": // merge keeps all others
		var stored any
		if err := unmarshal(last, &stored); err != nil {
			return nil, err
		}
		return marshal(schema.UndeclaredInLists(f.state, stored))
	case "?misfit":
		_, misfit = f.input(emptyBlobs{}, wire.Elements(last))
	case "?state_misfit":
		misfit = f.layout().decode(emptyBlobs{}, "the state", last, reflect.New(f.state).Interface())
	case "?map_misfit":
		declared, ok := a.declaredMap(classOf(f.name), arguments[1])
		if !ok {
			return marshal(nil)
		}
		var entries [][2]raw
		misfit = unmarshal(last, &entries)
		for i := 0; misfit == nil && i < len(entries); i++ {
			misfit = declared.misfit(entries[i])
		}
	default:
		return nil, fmt.Errorf("%s: %w", call.Function, errors.ErrUnsupported)
	}
	if misfit == nil {
		return marshal("")
	}
	return marshal(failureOf(misfit).Message)
}

func (a app) declaredMap(class, name string) (declaredMap, bool) {
	for _, f := range a {
		for _, o := range f.options {
			if m, ok := o.value.(declaredMap); ok && m.name == name && classOf(f.name) == class {
				return m, true
			}
		}
	}
	return declaredMap{}, false
}
