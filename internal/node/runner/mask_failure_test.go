package runner

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/worker"
	"github.com/elasticcode/flow/messages"
)

func TestSecretsAreMaskedInTheDetailsOfAFailure(t *testing.T) {
	const secret = "hunter2-hunter2"
	leaky := func() *messages.Failure {
		return &messages.Failure{Message: "at " + secret, Args: `["` + secret + `"]`, Attributes: `{"url": "` + secret + `"}`}
	}
	f := leaky()
	f.Cause, f.Members = leaky(), []*messages.Failure{{Attributes: `{"code": 404}`, Members: []*messages.Failure{leaky()}}}
	maskOf(map[string]string{"PASSWORD": secret}).event(&worker.Done{Failure: f})
	if strings.Contains(f.String(), secret) || f.Cause.Message != "at ***" || f.Members[0].Attributes == "" {
		t.Errorf("masked: %v", f)
	}
}
