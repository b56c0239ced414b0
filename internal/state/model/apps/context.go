package apps

import (
	"github.com/elasticcode/flow/internal/state/model/capacity"
	"github.com/elasticcode/flow/internal/state/model/classes"
	"github.com/elasticcode/flow/internal/state/model/pools"
	"github.com/elasticcode/flow/internal/state/model/topics"
	"github.com/elasticcode/flow/messages"
)

// Context is what this package needs from the rest of the model. Package model implements it.
type Context interface {
	capacity.Context
	classes.Context
	pools.Context
	topics.Context

	AdoptExpected(o *messages.Object, function string)
	CheckCanary(op string, o *messages.Object, functions []*messages.Function) *messages.Error
	CheckFunctions(op string, processor *messages.Object, functions []*messages.Function) *messages.Error
	CheckUnplugged(op string, o *messages.Object, force bool) *messages.Error
	ClassNeeds(processor *messages.Object) map[string]string
	CreateProcessor(op string, o *messages.Object, functions []*messages.Function) *messages.Error
	DeleteSocket(o *messages.Object, force bool)
	RemoveTask(task *messages.Object)
	ReplaceFunctions(o *messages.Object, functions []*messages.Function)
	SettleBatch()
	UnconstrainedClasses(processor *messages.Object) []*messages.ClassRoute
	Update(m *messages.Update) *messages.Error
}
