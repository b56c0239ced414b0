package setting

import (
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/elasticcode/flow/messages"
)

const (
	reading    = "read settings of"
	notLiteral = "the value must be a literal, because spawn reads the module without running it"
)

// notOfSocket lists the arguments of decorators that do not set a field of the socket.
var notOfSocket = []string{"binary", "convert", "name"}

// Declared parses the settings in a function's decorators or tags. It returns a socket that has only
// those settings, and the paths of their fields. A schedule in the code is always enabled.
func Declared(f *messages.Function) (*messages.Socket, []string, error) {
	socket, paths := &messages.Socket{}, []string{}
	earlier := map[string]*messages.Setting{} // by field
	if _, err := Indexes(f.GetName(), f.GetKind(), f.GetSettings()); err != nil {
		return nil, nil, err
	}
	if err := checkHook(f); err != nil {
		return nil, nil, err
	}
	if _, err := Limits([]*messages.Function{f}); err != nil {
		return nil, nil, err
	}
	if err := CheckBatch(f); err != nil {
		return nil, nil, err
	}
	if _, err := TopicNames([]*messages.Function{f}); err != nil {
		return nil, nil, err
	}
	for _, written := range f.GetSettings() {
		if slices.Contains(notOfSocket, written.Name) || isKept(written) {
			continue
		}
		s, value, err := read(f.Name, written)
		if err != nil {
			return nil, nil, err
		}
		// A method's settings follow those of its class, and override them.
		if first := earlier[s.Field]; first == nil {
			paths = append(paths, s.Field)
		} else if first.Name != written.Name && !f.Kind.Method() && !value.Equal(socket.ProtoReflect().Get(s.socketField())) {
			return nil, nil, refuse(f.Name, written, "conflicts with "+first.Name+"="+first.Value).
				WithHint("both are spellings of the setting %s, so remove one of them", s.Name)
		}
		earlier[s.Field] = written
		socket.ProtoReflect().Set(s.socketField(), value)
	}
	if socket.Cron != "" || socket.Interval > 0 {
		socket.Scheduled, paths = true, append(paths, "socket.scheduled")
	}
	return socket, paths, nil
}

// read finds a setting by any of its spellings, and parses its value.
func read(function string, written *messages.Setting) (s Setting, value protoreflect.Value, err error) {
	at := slices.IndexFunc(Socket, func(s Setting) bool { return s.InCode && slices.Contains(s.Spellings(), written.Name) })
	switch {
	case at < 0:
		return s, value, refuse(function, written, "unknown setting").WithHint("valid settings are: %s", strings.Join(namesInCode(), ", "))
	case written.Unread:
		return s, value, refuse(function, written, notLiteral).
			WithHint(`for example: retries=3, retry_delay="5m", no_retry=[ValueError]`)
	}
	if value, err = Socket[at].parse(written.Value); err != nil {
		return s, value, refuse(function, written, err.Error())
	}
	return Socket[at], value, nil
}

func refuse(function string, written *messages.Setting, reason string) *messages.Error {
	return messages.Errorf(messages.Invalid, reading, function, "%s=%s: %s", written.Name, written.Value, reason)
}

func namesInCode() []string {
	names := append(slices.Clone(notOfSocket), index, unique, messages.BatchSetting)
	for _, s := range Socket {
		if s.InCode {
			names = append(names, s.Name)
		}
	}
	slices.Sort(names)
	return names
}

func isKept(s *messages.Setting) bool {
	return IsOfIndex(s) || s.GetName() == limits || s.GetName() == on || s.GetName() == messages.BatchSetting || IsOfTopic(s)
}

// Kept returns the settings that stay with a function, because they do not belong to its socket.
func Kept(settings []*messages.Setting) (kept []*messages.Setting) {
	for _, s := range settings {
		if isKept(s) {
			kept = append(kept, s)
		}
	}
	return kept
}

// Resolve moves the settings of a manifest's functions, which workers report as text, into the
// sockets that call those functions. The declarations of indexes, limits, topics and hooks stay with the functions.
func Resolve(m *messages.Manifest) error {
	declared := map[string]*messages.Socket{}
	for _, f := range m.Functions {
		socket, _, err := Declared(f)
		if err != nil {
			return err
		}
		declared[f.Name], f.Settings = socket, Kept(f.Settings)
	}
	for _, s := range m.Sockets {
		if socket := declared[s.Socket.GetFunction()]; socket != nil && s.Socket != nil {
			proto.Merge(s.Socket, socket)
		}
	}
	return nil
}
