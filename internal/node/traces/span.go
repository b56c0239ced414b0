package traces

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"strings"

	"go.opentelemetry.io/otel/sdk/resource"
	commonpb "go.opentelemetry.io/proto/otlp/common/v1"
	resourcepb "go.opentelemetry.io/proto/otlp/resource/v1"
	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"

	"github.com/elasticcode/flow/messages"
)

const maxMessage = 1024 // bytes of an error's message

// resourceOf describes a node. OTEL_SERVICE_NAME and OTEL_RESOURCE_ATTRIBUTES override the defaults.
func resourceOf(node string) *resourcepb.Resource {
	values := map[string]string{"service.name": "flow", "service.instance.id": node, "service.version": messages.Version}
	for _, a := range resource.Environment().Attributes() {
		values[string(a.Key)] = a.Value.AsString()
	}
	r := &resourcepb.Resource{}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		r.Attributes = append(r.Attributes, text(key, values[key]))
	}
	return r
}

// requestOf returns a batch of spans as the collector receives it.
func requestOf(r *resourcepb.Resource, spans []*tracepb.Span) *tracepb.ResourceSpans {
	scope := &commonpb.InstrumentationScope{Name: "github.com/elasticcode/flow"}
	return &tracepb.ResourceSpans{Resource: r, ScopeSpans: []*tracepb.ScopeSpans{{Scope: scope, Spans: spans}}}
}

// spanOf returns a span that covers a call from receipt to completion. Attempts appear as events.
// Attribute names follow OpenTelemetry's semantic conventions 1.37 where those define one.
func spanOf(c *messages.Call, place messages.Span) *tracepb.Span {
	s := &tracepb.Span{
		TraceId: bytes.Clone(place.Trace), SpanId: bytes.Clone(place.Span), ParentSpanId: bytes.Clone(place.Parent), TraceState: place.State,
		Name: cmp.Or(c.Step.GetClosure().GetName(), c.Name), Kind: tracepb.Span_SPAN_KIND_CONSUMER, StartTimeUnixNano: nanos(c.Received), EndTimeUnixNano: nanos(max(c.Finished, c.Received)),
		Attributes: []*commonpb.KeyValue{
			text("flow.call", messages.CallIDFrom(c.Id).String()), text("flow.run", messages.CallIDFrom(c.Tracking).String()),
			text("flow.state", strings.ToLower(c.State.String())), number("flow.attempts", int64(c.Attempt)),
		},
	}
	for _, a := range [][2]string{{"host.name", c.Node}, {"flow.plug", c.Plug}, {"flow.step", c.GetStep().GetPath()}, {"vcs.ref.head.revision", c.Commit}} {
		if a[1] != "" {
			s.Attributes = append(s.Attributes, text(a[0], a[1]))
		}
	}
	for _, e := range c.Events {
		event := &tracepb.Span_Event{Name: e.Name, TimeUnixNano: nanos(e.Time)}
		if e.Attempt > 0 {
			event.Attributes = append(event.Attributes, number("flow.attempt", int64(e.Attempt)))
		}
		s.Events = append(s.Events, event)
	}
	// A call that a gate joined has several parents. The last is the span's parent, and the others
	// are links.
	for _, parent := range c.Parents {
		if len(parent) == 16 && !bytes.Equal(parent, c.Parent) {
			s.Links = append(s.Links, &tracepb.Span_Link{TraceId: s.TraceId, SpanId: bytes.Clone(parent[8:])})
		}
	}
	if c.State == messages.CallState_FINISHED {
		return s
	}
	s.Status = &tracepb.Status{Code: tracepb.Status_STATUS_CODE_ERROR, Message: strings.ToLower(c.State.String())}
	if f := c.Error; f != nil {
		message := strings.ToValidUTF8(f.Message[:min(len(f.Message), maxMessage)], "")
		s.Status.Message = f.Type + ": " + message
		s.Events = append(s.Events, &tracepb.Span_Event{Name: "exception", TimeUnixNano: nanos(c.Finished),
			Attributes: []*commonpb.KeyValue{text("exception.type", f.Type), text("exception.message", message)}})
	}
	return s
}

func nanos(micros int64) uint64 { return uint64(micros) * 1000 }

func text(name, value string) *commonpb.KeyValue {
	return &commonpb.KeyValue{Key: name, Value: &commonpb.AnyValue{Value: &commonpb.AnyValue_StringValue{StringValue: value}}}
}

func number(name string, value int64) *commonpb.KeyValue {
	return &commonpb.KeyValue{Key: name, Value: &commonpb.AnyValue{Value: &commonpb.AnyValue_IntValue{IntValue: value}}}
}
