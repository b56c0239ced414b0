package broker

import (
	"context"
	"errors"
)

// Producer publishes through a connection that it keeps open between calls. One goroutine uses it.
type Producer struct {
	Clients Clients

	settings  Settings
	publisher Publisher
}

// Publish is like Publisher.Publish. It reconnects if the settings have changed, and once if a
// connection from an earlier call fails, because the broker may have restarted since then, or the topic
// may have been created again.
func (p *Producer) Publish(ctx context.Context, s Settings, topic string, all []Outgoing) (confirmed int, err error) {
	if p.publisher != nil && s.Equal(p.settings) {
		if confirmed, err = p.publisher.Publish(ctx, topic, all); err == nil {
			return confirmed, nil
		}
		if ctx.Err() != nil || errors.Is(err, ErrRejected) {
			p.Close()
			return confirmed, err
		}
	}
	p.Close()
	publisher, err := p.Clients.Connect(ctx, s)
	if err != nil {
		return confirmed, err
	}
	p.settings, p.publisher = s, publisher
	more, err := publisher.Publish(ctx, topic, all[confirmed:])
	if err != nil {
		p.Close()
	}
	return confirmed + more, err
}

// Close closes the connection, if one is open.
func (p *Producer) Close() {
	if p.publisher != nil {
		p.publisher.Close()
		p.publisher = nil
	}
}
