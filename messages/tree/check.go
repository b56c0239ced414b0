package tree

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/elasticcode/flow/messages"
)

// Check says which part of a tree is wrong, if one is.
func Check(root *Part) error {
	c := checker{}
	if err := c.part(root, "", 1); err != nil {
		return err
	}
	if root.OnError != nil {
		return c.part(root.OnError, "on_error", 2)
	}
	return nil
}

type checker struct{ parts int }

func (c *checker) part(p *Part, path string, depth int) error {
	if c.parts++; c.parts > MaxParts {
		return tooMany("")
	}
	if depth > MaxDepth {
		return &Error{path, fmt.Sprintf("parts lie in each other deeper than %d levels", MaxDepth)}
	}
	if reason := p.wrong(path); reason != "" {
		return &Error{path, reason}
	}
	for _, child := range p.Parts {
		if err := c.part(child, Path(path, child.Label), depth+1); err != nil {
			return err
		}
	}
	if p.OrElse != nil {
		return c.part(p.OrElse, Path(path, "or_else"), depth+1)
	}
	return nil
}

// wrong says what is wrong with a part itself.
func (p *Part) wrong(path string) string {
	switch {
	case p == nil:
		return "it is missing"
	case p.err != nil:
		return p.err.Error()
	case len(p.Name) > messages.MaxName:
		return fmt.Sprintf("its name has %d bytes, and %d are the most", len(p.Name), messages.MaxName)
	case p.OnError != nil && path != "":
		return "only the root has on_error; or_else goes with any part"
	case p.Data != nil && path != "":
		return "only the root has data (with_input of Python); a step has args, a map over"
	case p.Kind == KindStep && p.Socket == "":
		return "it names no socket"
	case p.Kind != KindStep && p.ofStep():
		return fmt.Sprintf("spread, priority, retries and timelimit go with calls, and not with %s", p.Kind)
	case p.Kind != KindParallel && p.Kind != KindMap && (p.Concurrency != 0 || p.Errors != ""):
		return fmt.Sprintf("concurrency and errors go with lists, and not with %s", p.Kind)
	case p.Kind != KindEvent && p.Gives != "":
		return fmt.Sprintf("gives goes with events, and not with %s", p.Kind)
	case p.NoInput && p.Spread:
		return "what does not come in cannot be spread"
	case p.Kind == KindEvent && (p.Event == "" || len(p.Event) > messages.MaxName):
		return fmt.Sprintf("an event has a name of 1 to %d bytes", messages.MaxName)
	case p.Kind == KindEvent && !slices.Contains([]string{"", GivesInput, GivesAnswer, GivesBoth}, p.Gives):
		return fmt.Sprintf("gives is %q, and must be input, answer or both", p.Gives)
	case p.Concurrency < 0 || p.Concurrency > MaxConcurrency:
		return fmt.Sprintf("concurrency is %d, and must lie between 1 and %d", p.Concurrency, MaxConcurrency)
	}
	if reason := cmp.Or(wrongTime("sleep", p.Sleep), wrongTime("timeout", p.Timeout), wrongPolicy(p.Policy)); reason != "" {
		return reason
	}
	switch p.Errors {
	case "", Stop, Finish, Collect:
		return ""
	}
	return fmt.Sprintf("errors is %q, and must be stop, finish or collect", p.Errors)
}

// wrongPolicy says what is wrong with what a step has in the place of its socket's.
func wrongPolicy(p *messages.StepPolicy) string {
	delay, limit := time.Duration(p.GetRetrydelay())*time.Millisecond, time.Duration(p.GetTimelimit())*time.Millisecond
	switch {
	case p.GetRetries() > messages.MaxRetries:
		return fmt.Sprintf("retries is %d, and %d are the most", p.GetRetries(), messages.MaxRetries)
	case delay < 0 || delay > messages.MaxRetryDelay:
		return fmt.Sprintf("retry_delay is %s, and must lie between 0 and %s", TimeText(delay), TimeText(messages.MaxRetryDelay))
	case len(p.GetNoRetry()) > messages.MaxNoRetry:
		return fmt.Sprintf("no_retry names %d types of errors, and %d are the most", len(p.GetNoRetry()), messages.MaxNoRetry)
	}
	for _, kind := range p.GetNoRetry() {
		if kind == "" || len(kind) > messages.MaxName || strings.ContainsAny(kind, " \t\r\n,") {
			return fmt.Sprintf("no_retry: %q is not a type of error", kind)
		}
	}
	return wrongTime("timelimit", limit)
}

func tooMany(path string) error {
	return &Error{path, fmt.Sprintf("the tree has more than %d parts; a map does one part for each element of a list", MaxParts)}
}
