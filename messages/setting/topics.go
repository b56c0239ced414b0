package setting

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/topic"
)

const (
	subscribe = "subscribe" // a JSON array of the function's subscriptions
	topics    = "topics"    // a JSON array of the names that the code declares, which an SDK can add to any function
)

// IsOfTopic reports whether a setting declares a topic or a subscription.
func IsOfTopic(s *messages.Setting) bool { return s.GetName() == subscribe || s.GetName() == topics }

// UsesTopics reports whether any function declares a topic or a subscription.
func UsesTopics(functions []*messages.Function) bool {
	return slices.ContainsFunc(functions, func(f *messages.Function) bool { return slices.ContainsFunc(f.GetSettings(), IsOfTopic) })
}

// Subscribes reports whether a function has subscriptions.
func Subscribes(f *messages.Function) bool { return HasSubscriptions(f.GetSettings()) }

// HasSubscriptions is like Subscribes for the settings of a function or a task.
func HasSubscriptions(settings []*messages.Setting) bool {
	return slices.ContainsFunc(settings, func(s *messages.Setting) bool { return s.GetName() == subscribe })
}

// TakeTopics removes the lists of declared topics from some functions, and returns them.
func TakeTopics(functions []*messages.Function) (lists []*messages.Setting) {
	for _, f := range functions {
		f.Settings = slices.DeleteFunc(f.Settings, func(s *messages.Setting) bool {
			if s.Name == topics {
				lists = append(lists, s)
			}
			return s.Name == topics
		})
	}
	return lists
}

// TopicNames returns the sorted names of the topics that some functions declare or subscribe to.
func TopicNames(functions []*messages.Function) (names []string, err error) {
	for _, f := range functions {
		declared, err := listIn[string](f, topics)
		if err != nil {
			return nil, err
		}
		subscriptions, err := Subscriptions(f)
		if err != nil {
			return nil, err
		}
		names = append(names, declared...)
		for _, s := range subscriptions {
			names = append(names, s.Topic)
		}
	}
	slices.Sort(names)
	return slices.Compact(names), nil
}

// subscription is one element of the setting subscribe.
type subscription struct {
	Topic   string `json:"topic"`
	Binding string `json:"binding"`
	Actor   string `json:"actor"`
}

// Subscriptions returns the subscriptions of a function, sorted by topic.
func Subscriptions(f *messages.Function) (all []*messages.Subscription, err error) {
	declared, err := listIn[subscription](f, subscribe)
	if err != nil {
		return nil, err
	}
	slices.SortStableFunc(declared, func(a, b subscription) int { return cmp.Compare(a.Topic, b.Topic) })
	for i, s := range declared {
		problem := s.problem(f)
		if i > 0 && declared[i-1].Topic == s.Topic {
			problem = "a function can subscribe to a topic only once"
		}
		if problem != "" {
			return nil, messages.Errorf(messages.Invalid, reading, f.Name, "subscription to topic %.200s: %s", s.Topic, problem)
		}
		all = append(all, &messages.Subscription{Topic: s.Topic, Binding: s.Binding, Actor: s.Actor})
	}
	return all, nil
}

// problem returns why a function cannot have the subscription, or "".
func (s subscription) problem(f *messages.Function) string {
	if s.Binding != "" {
		if err := topic.CheckPattern(s.Binding); err != nil {
			return err.Error()
		}
	}
	switch {
	case f.Webhook != nil:
		return "a webhook cannot subscribe"
	case f.Kind == messages.FunctionKind_FUNCTION_READONLY_METHOD:
		return "a read-only method cannot subscribe"
	case f.Kind.Method() && s.Actor == "":
		return "a method needs the option actor, which names the field of a message that has the actor's ID"
	case !f.Kind.Method() && s.Actor != "":
		return "the option actor applies only to the methods of an actor"
	case len(s.Actor) > messages.MaxName:
		return fmt.Sprintf("the option actor is too long: %d bytes (limit %d)", len(s.Actor), messages.MaxName)
	}
	return ""
}

// listIn joins the JSON arrays in those settings of a function that have a name.
func listIn[T any](f *messages.Function, name string) (all []T, err error) {
	for _, s := range f.GetSettings() {
		if s.Name != name {
			continue
		}
		if s.Unread {
			continue // a worker reports it
		}
		var some []T
		decoder := json.NewDecoder(strings.NewReader(s.Value))
		decoder.DisallowUnknownFields()
		if decoder.Decode(&some) != nil { // the model can store the error, so it must not depend on Go's version
			return nil, messages.Errorf(messages.Invalid, reading, f.Name, "invalid value of %s: %.200s", name, s.Value)
		}
		all = append(all, some...)
	}
	return all, nil
}
