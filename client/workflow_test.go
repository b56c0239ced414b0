package client_test

import (
	"errors"
	"testing"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/tree"
)

func TestWorkflowIsOneRequest(t *testing.T) {
	clean, merge := tree.Socket("files.clean"), tree.Socket("files.merge")
	tidy := tree.Pipeline(clean.Map(nil, tree.AtOnce(8)), merge.Step())
	m, err := client.Workflow(tidy, []string{"a<b.csv"})
	want := `{"pipeline":[{"map":{"run":"files.clean"},"concurrency":8},{"run":"files.merge"}]}`
	if err != nil || m.Workflow != want || m.GetData() != `["a<b.csv"]` || m.Socket != "" {
		t.Errorf("the request is %v (%v)", m, err)
	}
	if m, err := client.Workflow(tidy); err != nil || m.Data != nil {
		t.Errorf("without a value, the request is %v (%v)", m, err)
	}
	if m, err := client.Workflow(tidy, []string(nil)); err != nil || m.GetData() != "[]" {
		t.Errorf("with a slice that is nil, the request is %v (%v)", m, err)
	}
	for name, wrong := range map[string]func() (*messages.RunRequest, error){
		"two values":   func() (*messages.RunRequest, error) { return client.Workflow(tidy, 1, 2) },
		"no JSON":      func() (*messages.RunRequest, error) { return client.Workflow(tidy, func() {}) },
		"a wrong tree": func() (*messages.RunRequest, error) { return client.Workflow(tree.Socket("").Step()) },
	} {
		if _, err := wrong(); !errors.Is(err, messages.Invalid) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestAFailedWorkflowNamesItsPart(t *testing.T) {
	err := client.Value(&messages.CallInfo{Id: "1", Socket: "bill", State: "failed", Error: &messages.Failure{Type: "ValueError", Message: "no", Path: "0.3"}}, nil)
	if want := "call 1 of bill: failed at part 0.3: ValueError: no"; err == nil || err.Error() != want {
		t.Errorf("%v, want %s", err, want)
	}
}
