package runner

import (
	"context"
	"testing"

	"github.com/elasticcode/flow/actors/agent"
	"github.com/elasticcode/flow/internal/worker"
	"github.com/elasticcode/flow/messages"
)

// talker is a process that prints secrets.
type talker struct{ process }

func (talker) Printed(*messages.PrintedQuery) *messages.PrintedAnswer {
	return &messages.PrintedAnswer{Text: []byte("at postgres://joe:pw")}
}

// Output and errors are masked, but results are not.
func TestSecretsAreMasked(t *testing.T) {
	w := newWorkers(func(_ context.Context, _ messages.Environment, events func(...worker.Event)) (process, error) {
		events(&worker.Done{Result: []byte(`"postgres://joe:pw"`), Log: []byte("at postgres://joe:pw/db, abc"),
			Failure: &messages.Failure{Message: "no postgres://joe:pw/db", Traceback: "f('postgres://joe:pw')", Args: `[1, "postgres:\/\/joe:pw"]`}},
			worker.Exited{Tail: "postgres://joe:pw", Log: []byte("postgres://joe:pw!")})
		return talker{}, nil
	})
	w.Variables = func(context.Context, []string) (map[string]string, error) {
		return map[string]string{"SHORT": "abc", "HOST": "postgres://joe:pw", "URL": "postgres://joe:pw/db"}, nil
	}
	var told []agent.Event
	p, err := w.Start(t.Context(), messages.Environment{Secrets: []string{"URL=db"}}, func(some ...agent.Event) { told = some })
	if err != nil {
		t.Fatal(err)
	}
	done, exited := told[0].(*agent.Done), told[1].(agent.Exited)
	for _, row := range [][2]string{
		{string(done.Log), "at ***, abc"}, {done.Failure.Message, "no ***"}, {done.Failure.Traceback, "f('***')"}, {string(done.Result), `"postgres://joe:pw"`},
		{done.Failure.Args, ""}, {exited.Tail, "***"}, {string(exited.Log), "***!"}, {string(p.Printed(nil).Text), "at ***"},
	} {
		if row[0] != row[1] {
			t.Errorf("%q, want %q", row[0], row[1])
		}
	}
}

// The inputs are what Python, Node.js and bash print for each secret.
func TestEscapedSecretsAreMasked(t *testing.T) {
	const key = "-----BEGIN KEY-----\r\n  first-line-of-key\nab\nsecond-line-of-key\n"
	for _, row := range []struct{ secret, printed, want string }{
		{key, `{'K': '-----BEGIN KEY-----\r\n  first-line-of-key\nab\nsecond-line-of-key\n'}`, `{'K': '***'}`},
		{key, "line 2: first-line-of-key, ab", "line 2: ***, ab"},
		{"password\n", "is password.", "is ***."},
		{"abc\ndef\ngh", `"abc\ndef\ngh"`, `"***"`},
		{`back\slash`, `KeyError: 'back\\slash'`, `KeyError: '***'`},
		{`back\slash`, `{'body': '"back\\\\slash"'}`, `{'body': '"***"'}`},
		{`it's "quoted"`, `'it\'s "quoted"' "it's \"quoted\"" 'it'\''s "quoted"'`, `'***' "***" '***'`},
		{"pässwörd🔑", `"p\u00e4ssw\u00f6rd\ud83d\udd11" b'p\xc3\xa4ssw\xc3\xb6rd\xf0\x9f\x94\x91'`, `"***" b'***'`},
		{"ä\x1b\bcontrol", `'ä\x1b\x08control' "ä\u001b\bcontrol"`, `'***' "***"`},
		{"\xff\x00binary", `b'\xff\x00binary'`, `b'***'`},
		{"p@ss w/rd$1", `p%40ss+w%2Frd%241 p%40ss%20w/rd%241 "p@ss w/rd\$1" cEBzcyB3L3JkJDE=`, `*** *** "***" ***=`},
	} {
		if got := string(maskOf(map[string]string{"K": row.secret}).bytes([]byte(row.printed))); got != row.want {
			t.Errorf("secret %q: got %s, want %s", row.secret, got, row.want)
		}
	}
}
