package agent

import (
	"context"
	"fmt"

	"github.com/elasticcode/flow/messages"
)

// Templates is implemented by Workers that can fork an app's workers from a process that has imported it.
type Templates interface {
	// Retain keeps an environment's template while it has no workers, until release is called.
	Retain(messages.Environment) (release func())
	// Unforked returns why each worker imports the app despite the setting concurrency, or "". The answer
	// is complete once a worker is ready.
	Unforked(messages.Environment) string
}

// code returns the value of messages.Environment.Code.
func (k environmentKey) code() string { return fmt.Sprint(k) }

// retain keeps an environment's template until the context ends.
func (b *builder) retain(ctx context.Context, env messages.Environment) {
	if b.templates != nil {
		context.AfterFunc(ctx, b.templates.Retain(env))
	}
}

// unforked returns and logs why the workers of a tried environment are not forked, or "".
func (b *builder) unforked(env messages.Environment) string {
	if b.templates == nil {
		return ""
	}
	why := b.templates.Unforked(env)
	if why != "" {
		b.system.Log.Info("workers are not forked, so each imports the app", "module", env.Module, "reason", why)
	}
	return why
}
