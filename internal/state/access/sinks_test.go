package access_test

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/state/access"
	"github.com/elasticcode/flow/messages"
)

func TestASinkUsesOnlyCredentialsThatItsAuthorMayUse(t *testing.T) {
	const database = "postgres://me@db/x"
	for _, test := range []struct {
		fields, to, secret string // fields is empty for a new sink
		want               string // in addition to DB_INIT and READ_SOCKET
	}{
		{"", "/var/results", "", ""},
		{"", "redis://cache", "", ""},
		{"", database, "s", "READ_SECRET:s"},
		{"", database, "", "ALL:"},
		{"", "postgres://me@/x?host=/run/postgresql", "s", "ALL: READ_SECRET:s"},
		{"", "s3://bucket/prefix", "s", "READ_SECRET:s"},
		{"", "s3://bucket/prefix", "", "ALL:"},
		{"sink.description", "s3://bucket/prefix", "", ""},
		{"sink.to", "/var/results", "", ""},
		{"sink.to", "redis://other", "", "READ_SECRET:"},
		{"sink.to", database, "ignored", "ALL:"},
		{"sink.to sink.secret", database, "s", "READ_SECRET:s"},
		{"sink.to sink.secret", "redis://other", "", ""},
		{"sink.secret", "", "s", "READ_SECRET:s"},
		{"sink.secret", "", "", "ALL:"},
	} {
		o := &messages.Object{Kind: messages.Kind_KIND_SINK, Name: "out", Spec: &messages.Object_Sink{Sink: &messages.Sink{To: test.to, Secret: test.secret}}}
		var needs []access.Need
		if test.fields == "" {
			rule, _ := access.Of("/flow.v1.Objects/Create")
			needs = rule.Needs(&messages.CreateRequest{Object: o})
		} else {
			rule, _ := access.Of("/flow.v1.Objects/Update")
			needs = rule.Needs(&messages.UpdateRequest{Kind: o.Kind, Name: o.Name, Object: o, Fields: strings.Fields(test.fields)})
		}
		var got []string
		for _, n := range needs {
			if n.Any[0] != access.InitDB && n.Any[0] != "READ_SOCKET" {
				got = append(got, string(n.Any[0])+":"+n.Name)
			}
			if n.Name == "" && n.Own {
				t.Errorf("%+v: owning the sink replaces %v", test, n)
			}
		}
		if strings.Join(got, " ") != test.want {
			t.Errorf("%+v: requires %q", test, got)
		}
	}
}
