package flow

import (
	"errors"
	"fmt"
	"reflect"
	"slices"

	"github.com/elasticcode/flow/sdk/go/internal/schema"
)

// ForAll adds options to every handler of a program, before the handlers' own. Pass it anywhere among
// them. It accepts [Around], [Concurrency], [ContextDeadline] and [IgnoreUnknownFields].
func ForAll(options ...Option) Handler {
	return &function{place: onAll, options: slices.Clone(options)}
}

// functionsOf returns a program's functions, with the options of [ForAll]. They are copies, because
// tests can use a handler in several programs.
func functionsOf(handlers []Handler) (functions []*function, err error) {
	var shared []Option
	var lifecycles, limits []*function
	var topics []string
	for _, h := range handlers {
		switch f := h.function(); {
		case f.lifecycle != nil:
			lifecycles = append(lifecycles, f)
		case f.place == onLimit:
			limits = append(limits, f)
		case f.place == onTopic:
			topics = append(topics, f.name)
		case f.place == onAll:
			shared = append(shared, f.options...)
		default:
			functions = append(functions, &function{name: f.name, kind: f.kind, place: f.place, options: f.options, in: f.in, out: f.out, state: f.state, run: f.run})
		}
	}
	for _, o := range shared {
		if err := o.check(onAll); err != nil {
			return nil, fmt.Errorf("flow.ForAll: %w", err)
		}
		if n, _ := o.value.(int); o.name == "node_concurrency" && (n < 1 || n > maxConcurrency) {
			return nil, fmt.Errorf("flow.Concurrency: invalid value %d: must be from 1 to %d", n, maxConcurrency)
		}
	}
	for _, f := range functions {
		f.options, f.inherited = slices.Concat(shared, f.options), len(shared)
		f.fields, f.middleware, f.isBatch = schema.Fields(f.in), middlewareOf(f), f.has("batch")
		if f.has("on") && f.in.Kind() != reflect.String {
			return nil, fmt.Errorf("%s is a hook, so its input must be a string, which receives the subject", f.name)
		}
	}
	return functions, errors.Join(attachLifecycles(functions, lifecycles), attachLimits(functions, limits), attachTopics(functions, topics), attachConversions(functions))
}
