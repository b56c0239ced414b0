package model

import (
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/sinkurl"
)

// checkSink validates a sink. The receiving node has already parsed the address. Parsing it here
// could make replicas diverge, because URL parsing depends on the Go version (go.dev/issue/78077)
// and on GODEBUG.
func (c *change) checkSink(op string, o *messages.Object) *messages.Error {
	if level := FeatureLevel(c); level < messages.LevelSinks {
		return messages.Errorf(LowLevelKind(level), op, o.Name, "upgrade all nodes to use sinks (the network is at feature level %d, and needs level %d)", level, messages.LevelSinks).
			WithHint("flowcli upgrade check lists the nodes that need an upgrade")
	}
	s := o.GetSink()
	if s.To == "" {
		return messages.Errorf(messages.Invalid, op, o.Name, "the sink has no address to export to").WithHint("use %s", sinkurl.Form)
	}
	if _, credentials := withoutCredentials(s.To); strings.Contains(credentials, ":") {
		return messages.Errorf(messages.Invalid, op, o.Name, "the address must not contain a password, because addresses are visible to other users").WithHint("store the password as a secret and pass its name to --secret")
	}
	if name, _ := sinkurl.ConnectionOf(s.To); name != "" && FeatureLevel(c) >= messages.LevelSources {
		if _, refusal := c.connection(op, o.Name, name, BrokerTypes()); refusal != nil {
			return refusal
		}
	}
	if s.Secret != "" && named(c, messages.Kind_KIND_SECRET, s.Secret) == nil {
		return missing(c, op, o.Name, messages.Kind_KIND_SECRET, s.Secret)
	}
	if there := counted(c, kindCount(o.Kind)); there >= messages.MaxSinks && load(c, o.Kind, o.Id) == nil {
		return messages.Errorf(messages.Exhausted, op, o.Name, "the network has reached the limit of %d sinks", there)
	}
	o.Spec = &messages.Object_Sink{Sink: &messages.Sink{To: s.To, Sockets: s.Sockets, Secret: s.Secret, Description: s.Description}}
	if FeatureLevel(c) < messages.LevelWebhooks {
		return nil
	}
	for _, state := range s.States {
		if !slices.Contains(sinkurl.States(), state) {
			return messages.Errorf(messages.Invalid, op, o.Name, "cannot export calls in the state %.40q: only completed calls are exported", state).WithHint("valid states: %s", strings.Join(sinkurl.States(), ", "))
		}
	}
	o.GetSink().States = s.States
	if s.WithBlobs && FeatureLevel(c) >= messages.LevelBlobs {
		if !storesFiles(s.To) {
			return messages.Errorf(messages.Invalid, op, o.Name, "only directory and S3 sinks can copy blobs").WithHint("omit --with-blobs; the sink then exports a reference to each blob instead of its contents")
		}
		o.GetSink().WithBlobs = true
	}
	return nil
}

// deleteSink deletes a sink and makes all partitions drop its progress. Partitions get no other
// update for sockets that were deleted earlier.
func (c *change) deleteSink(o *messages.Object) {
	c.remove(o)
	c.configure(o)
	for p := messages.Meta + 1; p <= messages.GroupID(network(c).GetNetwork().Partitions); p++ {
		c.send(p, &messages.RemoveSink{Sink: o.Id})
	}
}

// configureWorkflows sends the sinks and retention of workflows to all partitions. Workflows have
// no socket in the model. Each partition has one socket for them, which sinks select by name like
// any other.
func (c *change) configureWorkflows() {
	if FeatureLevel(c) < messages.LevelWorkflowSinks {
		return
	}
	config := workflowConfiguration(c)
	for p := messages.Meta + 1; p <= messages.GroupID(network(c).GetNetwork().Partitions); p++ {
		c.send(p, config)
	}
}

func workflowConfiguration(view kv.View) *messages.ConfigureSocket {
	return &messages.ConfigureSocket{Socket: messages.WorkflowSocket, Name: messages.WorkflowSocket, Sinks: sinksOf(view, messages.WorkflowSocket), Retention: workflowRetention(view)}
}

// sinksOf returns the IDs of a socket's sinks, in order.
func sinksOf(view kv.View, socket string) (ids []string) {
	if counted(view, kindCount(messages.Kind_KIND_SINK)) == 0 {
		return nil
	}
	for _, o := range all(view, messages.Kind_KIND_SINK) {
		if chosen := o.GetSink().Sockets; len(chosen) == 0 || slices.ContainsFunc(chosen, func(pattern string) bool { return messages.MatchesName(pattern, socket) }) {
			ids = append(ids, o.Id)
		}
	}
	slices.Sort(ids)
	return ids
}

// sinksWith returns the names of the sinks that use a secret as their password.
func sinksWith(view kv.View, secret string) []string {
	return namesOf(slices.DeleteFunc(all(view, messages.Kind_KIND_SINK), func(o *messages.Object) bool { return o.GetSink().Secret != secret }))
}
