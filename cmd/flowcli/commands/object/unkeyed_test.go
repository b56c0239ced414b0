package object

import (
	"errors"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestOnlyTheCallsBeforeTheFirstKeyAreUnkeyed(t *testing.T) {
	var backlog unkeyed
	if err := backlog.add([]*messages.CallInfo{{}, {Held: "delayed"}, {}}); err != nil {
		t.Fatal(err)
	}
	if err := backlog.add([]*messages.CallInfo{{}, {MailboxKey: "acme"}, {}}); !errors.Is(err, errCounted) || backlog.count != 3 {
		t.Errorf("got %d calls and %v", backlog.count, err)
	}
}
