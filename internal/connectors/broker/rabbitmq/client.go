// Package rabbitmq consumes and publishes RabbitMQ messages, with AMQP 0-9-1.
package rabbitmq

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/elasticcode/flow/internal/connectors/broker"
)

// heartbeat determines how soon the broker redelivers the messages of a frozen node.
const heartbeat = 5 * time.Second

// frameSize is RabbitMQ's default limit for a frame, in bytes.
const frameSize = 128 << 10

// Check validates the settings of a connection.
func Check(s broker.Settings) error {
	_, _, err := configure(s)
	return err
}

func configure(s broker.Settings) (uri amqp.URI, config amqp.Config, err error) {
	if err := s.Require("URL"); err != nil {
		return uri, config, err
	}
	v, address := s.Variables, strings.TrimSpace(s.Variables["URL"])
	if uri, err = amqp.ParseURI(address); err != nil || strings.Contains(address, "?") { // some parameters name files on the node
		return uri, config, errors.New("the variable URL must look like amqp://HOST:PORT/VHOST or amqps://HOST:PORT/VHOST, without parameters")
	}
	config = amqp.Config{Vhost: uri.Vhost, Heartbeat: heartbeat, Locale: "en_US", FrameSize: frameSize, Properties: amqp.Table{"connection_name": "flow"}}
	if config.TLSClientConfig, err = s.TLS(uri.Scheme == "amqps"); err != nil {
		return uri, config, err
	}
	if config.TLSClientConfig != nil && uri.Scheme != "amqps" {
		return uri, config, errors.New("with TLS, CA or CERT, the variable URL must start with amqps://")
	}
	config.SASL = []amqp.Authentication{&amqp.PlainAuth{Username: cmp.Or(v["USERNAME"], uri.Username), Password: cmp.Or(v["PASSWORD"], uri.Password)}}
	if v["CERT"] != "" && v["USERNAME"] == "" && !strings.Contains(address, "@") {
		config.SASL = []amqp.Authentication{&amqp.ExternalAuth{}}
	}
	return uri, config, nil
}

// session is a connection with one channel.
type session struct {
	socket  net.Conn
	conn    *amqp.Connection
	channel *amqp.Channel
	closed  chan *amqp.Error
}

func open(ctx context.Context, settings broker.Settings) (*session, error) {
	uri, config, err := configure(settings)
	if err != nil {
		return nil, err
	}
	s := &session{}
	if s.socket, err = settings.Dialer().DialContext(ctx, "tcp", net.JoinHostPort(uri.Host, fmt.Sprint(uri.Port))); err != nil {
		return nil, fmt.Errorf("cannot connect to RabbitMQ: %w", err)
	}
	defer s.watch(ctx)()
	transport := s.socket
	if config.TLSClientConfig != nil {
		config.TLSClientConfig.ServerName = uri.Host
		secure := tls.Client(s.socket, config.TLSClientConfig)
		transport, err = secure, secure.HandshakeContext(ctx)
	}
	if err == nil {
		s.conn, err = amqp.Open(newHeaderMover(transport), config)
	}
	if err == nil {
		err = s.openChannel()
	}
	if err != nil {
		_ = s.socket.Close()
		return nil, fmt.Errorf("cannot connect to RabbitMQ: %w", err)
	}
	return s, nil
}

// openChannel replaces the channel.
func (s *session) openChannel() (err error) {
	if s.channel != nil {
		_ = s.channel.Close() // the broker may have closed it
	}
	if s.channel, err = s.conn.Channel(); err == nil {
		s.closed = s.channel.NotifyClose(make(chan *amqp.Error, 1))
	}
	return err
}

// watch closes the socket if ctx is done before stop is called. The library has no other way to
// interrupt a request.
func (s *session) watch(ctx context.Context) (stop func() bool) {
	return context.AfterFunc(ctx, func() { _ = s.socket.Close() })
}

// cause returns the reason why the broker has closed the channel, or else err.
func (s *session) cause(err error) error {
	select {
	case reason := <-s.closed:
		if reason != nil {
			return reason
		}
	default:
	}
	return err
}

func hasCode(err error, code int) bool {
	refused, ok := errors.AsType[*amqp.Error](err)
	return ok && refused.Code == code
}

func (s *session) Close() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	defer s.watch(ctx)()
	_ = s.conn.Close()
	_ = s.socket.Close()
}
