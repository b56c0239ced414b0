package rabbitmq

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"time"
	"unicode/utf8"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/elasticcode/flow/internal/connectors/broker"
)

// message converts a delivery. offset is its offset in a stream, or -1.
func message(d amqp.Delivery) (m broker.Message, offset int64) {
	headers, body, err := splitBody(d.Body)
	m = broker.Message{ID: d.MessageId, Time: d.Timestamp, Body: body, Repeated: d.Redelivered, Properties: properties(d)}
	if err != nil {
		m.Invalid = err.Error()
	}
	if d.MessageId != "" { // some producers give all their messages the same ID
		m.Identity = fmt.Sprintf("%x %s", sha256.Sum256(body), d.MessageId)
	}
	if d.RoutingKey != "" {
		m.Key = []byte(d.RoutingKey)
	}
	for name, value := range headers {
		m.Headers = append(m.Headers, broker.Header{Name: name, Value: headerValue(value)})
	}
	broker.SortHeaders(m.Headers)
	if offset, ok := headers[streamOffset].(int64); ok {
		return m, offset
	}
	return m, -1
}

func headerValue(value any) []byte {
	switch v := value.(type) {
	case string:
		return []byte(v)
	case []byte:
		return v
	}
	if text, err := json.Marshal(value); err == nil {
		return text
	}
	return fmt.Append(nil, value)
}

// properties returns those that are set, with the names of broker.Properties.
func properties(d amqp.Delivery) map[string]any {
	all := map[string]any{"message_id": d.MessageId, "content_type": d.ContentType, "content_encoding": d.ContentEncoding,
		"correlation_id": d.CorrelationId, "reply_to": d.ReplyTo, "expiration": d.Expiration, "type": d.Type, "user_id": d.UserId,
		"app_id": d.AppId, "delivery_mode": d.DeliveryMode, "priority": d.Priority}
	maps.DeleteFunc(all, func(_ string, value any) bool { return value == "" || value == uint8(0) })
	if !d.Timestamp.IsZero() {
		all["timestamp"] = d.Timestamp.Unix()
	}
	return all
}

func messageID(m broker.Outgoing) string { return cmp.Or(m.Properties.MessageID, m.ID) }

// publishing converts a message. It rejects one whose headers and properties do not fit a frame, because
// the broker would close the connection.
func publishing(m broker.Outgoing, frameSize int) (amqp.Publishing, error) {
	p := m.Properties
	out := amqp.Publishing{Body: m.Body, Headers: amqp.Table{}, MessageId: messageID(m), ContentType: p.ContentType, ContentEncoding: p.ContentEncoding,
		CorrelationId: p.CorrelationID, ReplyTo: p.ReplyTo, Expiration: p.Expiration, Type: p.Type, UserId: p.UserID, AppId: p.AppID,
		DeliveryMode: cmp.Or(p.DeliveryMode, amqp.Persistent), Priority: p.Priority}
	if p.Timestamp != 0 {
		out.Timestamp = time.Unix(p.Timestamp, 0)
	}
	const numbers, perHeader = 14, 6 // bytes of the table's length with the numeric properties, and of a header's type and lengths
	size, longest := frameStart+propertiesAt+numbers+1, 0
	for _, text := range []string{out.MessageId, p.ContentType, p.ContentEncoding, p.CorrelationID, p.ReplyTo, p.Expiration, p.Type, p.UserID, p.AppID} {
		size, longest = size+1+len(text), max(longest, len(text))
	}
	for _, h := range m.Headers {
		if out.Headers[h.Name] = h.Value; utf8.Valid(h.Value) {
			out.Headers[h.Name] = string(h.Value)
		}
		size, longest = size+perHeader+len(h.Name)+len(h.Value), max(longest, len(h.Name))
	}
	switch {
	case longest > maxName:
		return out, broker.Errorf(broker.ErrRejected, "a property or a header's name is too long: %d bytes (limit %d)", longest, maxName)
	case size > frameSize:
		return out, broker.Errorf(broker.ErrRejected, "the headers are too large: %d bytes (limit %d)", size, frameSize)
	case out.DeliveryMode > amqp.Persistent:
		return out, broker.Errorf(broker.ErrRejected, "delivery_mode must be 1 or 2")
	}
	return out, nil
}
