package awsaccount

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/connectors/broker"
)

func TestOnlyAnAdminsConnectionUsesTheNodesCredentials(t *testing.T) {
	none := filepath.Join(t.TempDir(), "none")
	for name, value := range map[string]string{"AWS_ACCESS_KEY_ID": "node", "AWS_SECRET_ACCESS_KEY": "secret", "AWS_EC2_METADATA_DISABLED": "true",
		"AWS_PROFILE": "", "AWS_CONFIG_FILE": none, "AWS_SHARED_CREDENTIALS_FILE": none} {
		t.Setenv(name, value)
	}
	role := map[string]string{"CLOUD_ROLE": "true"}
	for want, s := range map[string]broker.Settings{
		"key node":                 {Variables: role},
		"key own":                  {Variables: map[string]string{"ACCESS_KEY_ID": "own", "SECRET_ACCESS_KEY": "secret"}, Restricted: true},
		"only if an admin":         {Variables: role, Restricted: true},
		"ACCESS_KEY_ID is not set": {},
		"set either":               {Variables: map[string]string{"CLOUD_ROLE": "true", "ACCESS_KEY_ID": "own"}},
	} {
		account, err := Load(t.Context(), s)
		got := ""
		if err != nil {
			got = err.Error()
		} else if keys, err := account.Credentials.Retrieve(t.Context()); err == nil {
			got = "key " + keys.AccessKeyID
		}
		if !strings.Contains(got, want) {
			t.Errorf("%v: got %q, want %q", s, got, want)
		}
	}
}
