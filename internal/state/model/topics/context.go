package topics

import (
	"github.com/elasticcode/flow/internal/state/model/wiring"
	"github.com/elasticcode/flow/messages"
)

// Context is what this package needs from the rest of the model. Package model implements it.
type Context interface {
	wiring.Context

	ConfigureProcessor(o *messages.Object)
	Create(m *messages.Create) *messages.Error
	Settle(o *messages.Object)
}
