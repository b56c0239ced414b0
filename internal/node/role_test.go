package node

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/elasticcode/flow/actors/agent"
	"github.com/elasticcode/flow/cluster/trust"
	"github.com/elasticcode/flow/messages"
)

func TestFlagsThatARoleCannotUseAreRejected(t *testing.T) {
	servers := []string{"127.0.0.1:7462"}
	for want, c := range map[string]Config{
		"must be all, server or worker": {Role: "client"},
		"requires --role worker":        {JoinToken: "token"},
		"does not run functions":        {Role: "server", CPUs: 2},
		"requires --join ":              {Role: "worker"},
		"must not have the network":     {Role: "worker", Join: servers, Secret: "file"},
		"an invitation would give it":   {Role: "worker", Join: []string{"flow1AAAA"}},
		"cannot bootstrap":              {Role: "worker", Join: servers, Expect: 3},
		"requires --join-token":         {Role: "worker", Join: servers, Bind: "0.0.0.0"},
		"must be the host:port":         {Role: "worker", Join: []string{"127.0.0.1:http"}},
	} {
		if _, err := New(c); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
}

func TestJoinTokenInPlaceOfItsFileIsNotRepeated(t *testing.T) {
	if _, err := (Config{JoinToken: tokenText}).readJoinToken(); err == nil || strings.Contains(err.Error(), tokenText) || !strings.Contains(err.Error(), "path of a file") {
		t.Errorf("got %v", err)
	}
}

func TestDataDirectoryCannotChangeBetweenServerAndWorker(t *testing.T) {
	for file, role := range map[string]string{trust.WorkerKeyFile: "", trust.SecretFile: messages.RoleWorker} {
		dir := t.TempDir()
		if err := (Config{Role: role}).checkDirectoryRole(dir); err != nil {
			t.Errorf("an empty directory: %v", err)
		}
		if err := os.WriteFile(filepath.Join(dir, file), nil, 0o600); err != nil {
			t.Fatal(err)
		}
		if err := (Config{Role: role}).checkDirectoryRole(dir); err == nil {
			t.Errorf("role %q accepts a directory with %s", role, file)
		}
	}
}

// A field that the view does not carry would silently have no effect on worker nodes.
func TestViewCarriesEveryFieldOfAssignments(t *testing.T) {
	o := &messages.Object{Id: "p"}
	sent := agent.Assignments{Version: 1, Assignments: []agent.Assignment{{Processor: o, Next: o, Deployment: o}}, Drained: true, Standby: []*messages.Object{o},
		Lends: true, Packed: map[string]bool{"p": true}, Memory: 1, Paused: true, Active: map[string]bool{"p": true}, PlacedOnly: map[string]bool{"p": true}}
	for _, v := range []reflect.Value{reflect.ValueOf(sent), reflect.ValueOf(sent.Assignments[0])} {
		for i := range v.NumField() {
			if v.Type().Field(i).IsExported() && v.Field(i).IsZero() { // the agent sets the other fields itself
				t.Errorf("set %s.%s in this test, and add it to WorkerView", v.Type().Name(), v.Type().Field(i).Name)
			}
		}
	}
	if got := decodeAssignments(encodeAssignments(sent)); !reflect.DeepEqual(got, sent) {
		t.Errorf("got %+v, want %+v", got, sent)
	}
}
