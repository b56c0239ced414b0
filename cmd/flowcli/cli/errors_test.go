package cli

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestHintForUnrelatedElasticcodePackage(t *testing.T) {
	failed := ProcessorFailed{&messages.Object{Message: "Collecting elasticcode\n  Downloading elasticcode-0.0.9.tar.gz (2.8 kB)"}}
	if _, hint := SplitError(failed); !strings.Contains(hint, "remove it from") {
		t.Errorf("the hint is %q", hint)
	}
}
