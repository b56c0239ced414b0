package node

import (
	"errors"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/api/spread"
	"github.com/elasticcode/flow/internal/connectors/sink"
	"github.com/elasticcode/flow/messages"
)

func TestOnlyARecordThatIsNestedTooDeeplyIsInvalid(t *testing.T) {
	rejected := messages.Errorf(messages.Invalid, "submit to", "socket alert", "rejected")
	for depth, want := range map[int]bool{spread.MaxDepth - 1: false, spread.MaxDepth: true} {
		record := `{"result":` + strings.Repeat("[", depth) + strings.Repeat("]", depth) + "}"
		if err := socketSinkError([]byte(record), rejected); err == nil || errors.Is(err, sink.ErrInvalidRecord) != want {
			t.Errorf("a result with %d levels: %v", depth, err)
		}
	}
}
