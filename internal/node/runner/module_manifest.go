package runner

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/code/annotation"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/setting"
)

// readModuleManifest merges what a worker reports about a single module into the parser's manifest.
// Python workers complete the parser's functions, and Node.js workers add their declarations.
func readModuleManifest(env *messages.Environment, text string, masked *mask) (*messages.Manifest, error) {
	m, reported := new(messages.Manifest), new(messages.Manifest)
	err := errors.Join(protojson.Unmarshal([]byte(env.Manifest), m), protojson.Unmarshal([]byte(cmp.Or(text, "{}")), reported))
	if err != nil {
		return nil, fmt.Errorf("cannot read the module's functions: %w", err)
	}
	states := takeStateSchemas(slices.Concat(m.Functions, reported.Functions))
	topics := setting.TakeTopics(reported.Functions)
	for _, f := range reported.Functions {
		m.Functions = mergeFunction(m.Functions, f, env.Language == messages.NodeJS)
	}
	if len(m.Functions) == 0 {
		return nil, fmt.Errorf("module %s has no public function; imported functions are not deployed", env.Module)
	}
	m.Functions[0].Settings = append(m.Functions[0].Settings, topics...)
	if at := slices.IndexFunc(m.Functions, setting.IsComputed); at >= 0 {
		return nil, unreadSetting(m.Functions[at], reported.Functions)
	}
	if m.Sockets, err = setting.ModuleSockets(env.Module, m.Functions); err != nil {
		return nil, err
	}
	if proto.Size(m) > messages.MaxManifest { // calls do not need the source code
		for _, f := range m.Functions {
			f.Source, f.InputSchema = "", ""
		}
	}
	if err := checkManifest(m); err != nil {
		return nil, err
	}
	m, err = completeManifest(m, reported.Warnings, masked)
	states.restore(m)
	return m, err
}

// mergeFunction adds an inherited method or a declared function, or completes a function that the parser has found.
func mergeFunction(parsed []*messages.Function, reported *messages.Function, declared bool) []*messages.Function {
	at := slices.IndexFunc(parsed, func(f *messages.Function) bool { return f.Name == reported.Name })
	if at < 0 {
		if !declared && !reported.Kind.Method() {
			return parsed
		}
		annotation.Describe(reported)
		return append(parsed, reported)
	}
	annotation.AddCompiled(parsed[at], reported.InputSchema)
	if setting.IsComputed(parsed[at]) && !setting.IsComputed(reported) {
		parsed[at].Settings = reported.Settings
		return parsed
	}
	for _, s := range reported.Settings {
		if s.Name == "limits" || setting.IsOfTopic(s) { // the parser does not see the steps and decorators in other modules
			parsed[at].Settings = append(parsed[at].Settings, s)
		}
	}
	return parsed
}

// unreadSetting explains why a function's computed setting has no value. A worker reports its reason
// as the value of an unread setting.
func unreadSetting(f *messages.Function, reported []*messages.Function) error {
	reason := "the worker did not find its decorator"
	if at := slices.IndexFunc(reported, func(r *messages.Function) bool { return r.Name == f.Name && setting.IsComputed(r) }); at >= 0 {
		reason = reported[at].Settings[0].Value
	}
	unread := f.Settings[slices.IndexFunc(f.Settings, (*messages.Setting).GetUnread)]
	return messages.Errorf(messages.Invalid, "read settings of", f.Name, "cannot compute %s=%s: %s", unread.Name, unread.Value, reason)
}
