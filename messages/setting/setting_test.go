package setting

import (
	"os"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

var tables = map[string][]Setting{"processor": Processor, "socket": Socket}

// Each line of released.txt has a kind, a field, and the spellings that a release accepted for it.
func TestReleasedSpellingsRemain(t *testing.T) {
	text, err := os.ReadFile("testdata/released.txt")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		words := strings.Fields(line)
		kind, field := words[0], words[1]
		for _, spelling := range words[2:] {
			if !slices.ContainsFunc(tables[kind], func(s Setting) bool {
				return strings.TrimPrefix(s.Field, kind+".") == field && slices.Contains(s.Spellings(), spelling)
			}) {
				t.Errorf("%s no longer sets the field %s of a %s", spelling, field, kind)
			}
		}
	}
}

func TestEverySettableFieldIsDeclared(t *testing.T) {
	apiOnly := []string{"processor.auto", "processor.resolved_commit", "processor.upload", "socket.calls_paused"}
	for kind, m := range map[string]proto.Message{"processor": &messages.Processor{}, "socket": &messages.Socket{}} {
		fields := m.ProtoReflect().Descriptor().Fields()
		for i := range fields.Len() {
			path := kind + "." + string(fields.Get(i).Name())
			declared := slices.ContainsFunc(tables[kind], func(s Setting) bool { return s.Field == path })
			if proto.GetExtension(fields.Get(i).Options(), messages.E_Settable).(bool) && declared == slices.Contains(apiOnly, path) {
				t.Errorf("%s needs the option (setting) in model.proto, or must be listed here if it is api_only", path)
			}
		}
	}
}

// function returns a function with settings in the form NAME=VALUE.
func function(settings ...string) *messages.Function {
	f := &messages.Function{Name: "ship"}
	for _, s := range settings {
		name, value, _ := strings.Cut(s, "=")
		f.Settings = append(f.Settings, &messages.Setting{Name: name, Value: value})
	}
	return f
}

func TestValuesAreParsed(t *testing.T) {
	got, paths, err := Declared(function("name=x", "binary=true", "retries=0", "timelimit=0.0001", "no_retry=A, B,", "rate=0", "busy=WAIT", "ordered=yes",
		"max_waiting=5000000000", "cron=0 6 * * monday", "timezone=utc", "expire=90", "interval=1m"))
	want := &messages.Socket{Retries: proto.Int32(0), Timelimit: proto.Int64(1), NoRetry: []string{"A", "B"}, Ordered: true,
		MaxWaiting: 5e9, Cron: "0 6 * * mon", Timezone: "UTC", Expire: 90_000, Interval: 60, Scheduled: true}
	if err != nil || !proto.Equal(got, want) {
		t.Errorf("got %v, %v", got, err)
	}
	if len(paths) != 12 || !slices.Contains(paths, "socket.ratelimit") || !slices.Contains(paths, "socket.scheduled") {
		t.Errorf("the paths are %v", paths)
	}
}

func TestInvalidSettingsAreNamed(t *testing.T) {
	for settings, want := range map[string]string{
		"queue=a":                 "queue=a: unknown setting",
		"retries=-1":              "retries=-1: value must be an integer",
		"concurrency=3000000000":  "from 0 to 2147483647",
		"cache=soon":              "cache=soon: must be a time",
		"interval=0.5":            "whole number of seconds",
		"ordered=maybe":           "true or false",
		"missed=all":              "one of run_once, skip",
		"key_rate=10":             "N/s",
		"rate=1/s rate_limit=2/s": "rate_limit=2/s: conflicts with rate=1/s",
	} {
		if _, _, err := Declared(function(strings.Fields(settings)...)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", settings, err, want)
		}
	}
}

func TestASettingCanBeRepeated(t *testing.T) {
	method := function("timelimit=5", "time_limit=1m")
	method.Kind = messages.FunctionKind_FUNCTION_METHOD
	for _, f := range []*messages.Function{function("timelimit=60", "time_limit=1m"), function("timelimit=5", "timelimit=1m"), method} {
		if got, paths, err := Declared(f); err != nil || got.GetTimelimit() != 60_000 || len(paths) != 1 {
			t.Errorf("%v: got %v, %v, %v", f, got, paths, err)
		}
	}
}

func TestResolveMovesSettingsToSockets(t *testing.T) {
	m := &messages.Manifest{Functions: []*messages.Function{function("retries=0")}, Sockets: []*messages.AppSocket{
		{Name: "a", Socket: &messages.Socket{Function: "ship", Cron: "@daily"}}, {Name: "b", Socket: &messages.Socket{Function: "other"}}, {Name: "c"}}}
	want := &messages.Manifest{Functions: []*messages.Function{function()}, Sockets: []*messages.AppSocket{
		{Name: "a", Socket: &messages.Socket{Function: "ship", Cron: "@daily", Retries: proto.Int32(0)}}, {Name: "b", Socket: &messages.Socket{Function: "other"}}, {Name: "c"}}}
	if err := Resolve(m); err != nil || !proto.Equal(m, want) {
		t.Errorf("got %v, %v", m, err)
	}
}
