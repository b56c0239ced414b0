package compose

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestSchedulersUsersAndRolesAreAddedAndRemoved(t *testing.T) {
	const text = `schedulers:
  - {name: gpu}
processors:
  - name: mix
    gitrepo: https://git.example.org/shop
    module: shop.mix
    scheduler: gpu
    strategy: EFFICIENT
    prefer: elsewhere
roles:
  - {name: billing, privileges: [RUN_TASK mix.*]}
users:
  - {name: ann, roles: [operator, billing]}
  - {name: ci, service: true, enabled: false}
`
	m := newMemory(t)
	done := m.compose(&messages.ComposeRequest{Text: text})
	if got := m.export(""); got != text {
		t.Errorf("it exports\n%s", got)
	}
	if again := m.compose(&messages.ComposeRequest{Text: strings.Replace(text, "RUN_TASK", "run_task", 1)}); len(again.Changes) > 0 {
		t.Errorf("applied twice it did\n%s", told(again))
	}
	if m.blind = true; strings.Contains(m.export(""), "billing") {
		t.Error("users and roles are shown to somebody who may not read them")
	}
	m.blind = false
	if m.compose(&messages.ComposeRequest{Text: done.Inverse}); m.export("") != "" {
		t.Errorf("undone, there is still\n%s", m.export(""))
	}
	_, err := Read("roles: [{name: r, privileges: [FLY]}]")
	wantError(t, err, messages.Invalid, "line 1", "FLY")
}

func TestRestrictionsAreExportedAndKept(t *testing.T) {
	for line, bare := range map[string]string{
		"privileges: [RUN_TASK a.*]": "processors: [{name: mix, gitrepo: 'https://git.example.org/shop', module: shop.mix}]",
		"revoked: [RUN_TASK a.*]":    "users: [{name: ann}]",
	} {
		m := newMemory(t)
		m.compose(&messages.ComposeRequest{Text: bare})
		before := m.export("")
		done := m.compose(&messages.ComposeRequest{Text: strings.Replace(bare, "}", ", "+line+"}", 1)})
		if m.compose(&messages.ComposeRequest{Text: bare}); !strings.Contains(m.export(""), line) {
			t.Errorf("%s is not in\n%s", line, m.export(""))
		}
		if m.compose(&messages.ComposeRequest{Text: done.Inverse}); m.export("") != before {
			t.Errorf("undone by\n%s\nit is\n%s", done.Inverse, m.export(""))
		}
	}
}

func TestReadLogNamesItsReplacement(t *testing.T) {
	_, err := Read("roles: [{name: r, privileges: [read_log]}]")
	wantError(t, err, messages.Invalid, "READ_LOG is replaced by READ_SOCKET")
}
