package setting

import (
	"slices"

	"github.com/elasticcode/flow/messages"
)

// ModuleSockets returns the sockets that the functions of a single module declare. A function with a
// computed setting has none yet, because its calls must not run without that setting.
func ModuleSockets(module string, functions []*messages.Function) (sockets []*messages.AppSocket, err error) {
	for _, f := range functions {
		if err := CheckUnnamed(f); err != nil {
			return nil, err
		}
		if IsComputed(f) {
			continue
		}
		socket, _, err := Declared(f)
		if err != nil {
			return nil, err
		}
		socket.Function = f.Name
		sockets = append(sockets, &messages.AppSocket{Name: module + "." + f.Name, Socket: socket})
	}
	return sockets, nil
}

// IsComputed reports whether a function has a setting that is an expression instead of a literal.
func IsComputed(f *messages.Function) bool {
	return slices.ContainsFunc(f.GetSettings(), (*messages.Setting).GetUnread)
}

// CheckUnnamed rejects the setting name for a function of a single module.
func CheckUnnamed(f *messages.Function) error {
	at := slices.IndexFunc(f.GetSettings(), func(s *messages.Setting) bool { return s.Name == "name" })
	if at < 0 || f.Kind.Method() {
		return nil
	}
	return refuse(f.Name, f.Settings[at], "only the tasks of an app can choose their socket's name").WithHint("remove the setting, or deploy with --app")
}
