package postgres

import (
	"testing"

	"github.com/elasticcode/flow/internal/connectors/broker"
)

func TestASourceDoesNotUseTheNodesPassword(t *testing.T) {
	t.Setenv("PGPASSWORD", "of the node")
	for dsn, want := range map[string]string{
		"postgres://ann@db.invalid/shop":                "",
		"host=db.invalid application_name='password=x'": "",
		"postgres://ann:a%2Fb@db.invalid/shop":          "a/b",
		`host=db.invalid password='it\'s 100%'`:         "it's 100%",
	} {
		s := broker.Settings{Variables: map[string]string{"DSN": dsn}, Restricted: true}
		config, err := Config(s)
		if err != nil {
			t.Fatal(err)
		}
		if dropNodeCredentials(config, s); config.Password != want {
			t.Errorf("%s: the password is %q, want %q", dsn, config.Password, want)
		}
	}
}
