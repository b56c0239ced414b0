package kinds

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/elasticcode/flow/messages"
)

// systemFields are fields of specs that people cannot set, and why.
var systemFields = map[string]string{
	"processor.secrets_changed": "follows from its secrets", "secret.sealed": "a node seals the value", "secret.used_by": "follows from the processors",
	"queue.partition":               "chosen by the network",
	"queue.unused_since":            "noted by the network",
	"processor.resolved_commit":     "what the branch led to",
	"processor.partition":           "chosen by the network",
	"processor.shard_partitions":    "chosen by the network",
	"processor.open_shards":         "follows from --shards",
	"socket.shard_partitions":       "chosen by the network",
	"processor.shortfall":           "measured",
	"processor.restarted":           "noted by the network",
	"processor.overrides":           "set by task code, function by function",
	"processor.serving":             "what runs until new code has started",
	"processor.commit_level":        "set by the network",
	"processor.commit_edition":      "set by the network",
	"processor.upload":              "set by an upload",
	"processor.node_concurrency":    "set by the code",
	"processor.node_cpus":           "measured",
	"processor.call_target":         "measured",
	"processor.proven":              "measured",
	"processor.given_up":            "measured",
	"processor.canary_run":          "set by the network",
	"processor.locked_by":           "set with --lock",
	"processor.previous_commit":     "set by the network",
	"processor.rolled_back":         "set by rollback",
	"socket.expected":               "set by a call that waits for its code",
	"socket.task":                   "follows from processor and function",
	"plug.processor":                "follows from the source",
	"plug.added":                    "noted by the network",
	"plug.place":                    "noted by the network",
	"socket.partition":              "chosen by the network",
	"socket.kind":                   "it follows the code",
	"socket.batch":                  "it follows the code",
	"socket.deleting":               "follows from delete",
	"socket.schedule_paused":        "set by schedule pause and resume",
	"socket.calls_paused":           "set by socket pause and resume",
	"socket.subscriptions":          "declared in code",
	"user.password_hash":            "made of the password",
	"user.privileges":               "set by add and delete privilege",
	"user.revoked":                  "set through the API",
	"user.inherits":                 "of those who become users when a network is closed",
	"processor.privileges":          "set by add and delete privilege",
	"processor.app":                 "set by spawn",
	"processor.app_options":         "set by spawn",
	"processor.app_prefix":          "set by spawn",
	"processor.app_queue":           "set by spawn",
	"processor.prune":               "set by spawn",
	"processor.manage_sockets":      "set by spawn",
	"processor.auto":                "set by -w auto",
	"processor.target":              "follows the demand",
	"processor.concurrency_pending": "set by the network",
	"processor.manifest_revision":   "reported by workers",
	"processor.manifest_digest":     "reported by workers",
	"processor.warnings":            "reported by workers",
	"user.not_before":               "set by token revoke --all",
	"role.privileges":               "set by add and delete privilege",
	"source.partition":              "chosen by the network",
	"source.starts":                 "counted by the network",
	"source.resumes":                "counted by the network",
	"source.start_time":             "recorded by the network",
	"source.declared_start":         "recorded by the network",
	"source.report":                 "measured",
	"sink.behind":                   "measured",
	"sink.since":                    "measured",
	"sink.arrived":                  "measured",
	"sink.missed":                   "measured",
	"sink.reason":                   "measured",
	"sink.error":                    "measured",
	"sink.failing":                  "measured",
	"sink.progress":                 "measured",
	"sink.silent":                   "measured",
	"join-token.scheduler":          "add has its own flag, --scheduler",
	"join-token.value":              "add has its own flag, --from-file",
	"join-token.ends":               "add has its own flag, --for",
	"join-token.processor":          "add has its own flag, --processor",
	"join-token.max_nodes":          "add has its own flag, --max-nodes",
	"join-token.sealed":             "set by the node",
	"join-token.parent":             "set by the node",
	"join-token.fingerprint":        "set by the node",
	"user.oidc":                     "set by a login with OpenID Connect",
}

func TestEveryFieldHasAFlag(t *testing.T) {
	for _, thing := range All() {
		if thing.NotAdded != "" || thing.OwnCommands || thing.Kind == messages.Kind_KIND_UNSPECIFIED || thing.Kind == messages.Kind_KIND_ARGUMENT {
			continue // made by the network, or no object, or read from the code
		}
		flags := map[string]bool{}
		for _, f := range thing.Fields {
			flags[f.Path] = true
		}
		spec := (&messages.Object{}).ProtoReflect().Descriptor().Fields().ByName(protoreflect.Name(strings.ReplaceAll(thing.Name, "-", "_")))
		fields := spec.Message().Fields()
		for i := range fields.Len() {
			path := thing.Name + "." + string(fields.Get(i).Name())
			if flags[path] == (systemFields[path] != "") {
				t.Errorf("%s: it needs either a flag or a reason why people cannot set it", path)
			}
		}
	}
}

func TestEveryFieldCanBeSet(t *testing.T) {
	samples := map[Form]string{AsText: "x", AsWhole: "3", AsBoolean: "true", AsSwitch: "true", AsSeconds: "3", AsMillis: "3", AsInterval: "3",
		AsCount: "3", AsExpiry: "1h", AsSize: "64KiB", AsCPUs: "0.05", AsZone: "Europe/Berlin", AsCron: "@daily", AsResources: "gpu=0.5", AsConcurrency: "auto:3", AsDecimal: "2.5"}
	file := filepath.Join(t.TempDir(), "f")
	if err := os.WriteFile(file, []byte("x"), 0o600); err != nil {
		t.Fatal(err)
	}
	samples[AsTextFile], samples[AsSecretFile], samples[AsRequirements] = file, file, file
	for _, thing := range All() {
		for _, f := range thing.Fields {
			sample := samples[f.Form]
			if f.Form == AsChoice {
				sample = f.Choices[len(f.Choices)-1]
			}
			value, object := f.value(), &messages.Object{Kind: thing.Kind}
			if err := value.Set(sample); err != nil {
				t.Errorf("%s: %v", f.Path, err)
				continue
			}
			if err := Set(object, f.Path, value); err != nil {
				t.Errorf("%s: %v", f.Path, err)
			}
		}
	}
}
