package model

import (
	"fmt"

	"github.com/elasticcode/flow/messages"
)

// expectations checks that each processor's record lists only its expected sockets.
func (k checker) expectations() error {
	for _, id := range keysBelow(k.view, []byte(expectations)) {
		if o := load(k.view, messages.Kind_KIND_PROCESSOR, id); o == nil || o.Status == Deleting {
			return fmt.Errorf("expected sockets are stored for processor %s, which does not exist", id)
		}
		for _, socket := range storedExpectations(k.view, id).Sockets {
			if o := load(k.view, messages.Kind_KIND_SOCKET, socket); !IsExpected(k.view, o) || o.GetSocket().Processor != id {
				return fmt.Errorf("processor %s lists the socket %s, but does not expect it", id, socket)
			}
		}
	}
	return nil
}
