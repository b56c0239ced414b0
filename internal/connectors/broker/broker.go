// Package broker is the interface between Flow and the systems from which it reads messages, or to
// which it publishes them. Each subpackage implements it for one system.
package broker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
)

// Clients connects to brokers.
type Clients interface {
	Subscribe(ctx context.Context, s Settings, to Subscription) (Reader, error)
	Connect(ctx context.Context, s Settings) (Publisher, error)
}

// Subscription selects what a Reader reads.
type Subscription struct {
	Source   string // the source's name
	Topic    string // a topic, queue or table
	Position []byte // the last one that was stored, or nil

	// These apply only without a position.
	Start     string    // as in messages.Source
	StartTime time.Time // when Start was set; zero if it is unknown
	Previous  []byte    // the position before that, which still applies if Start is invalid
}

// Reader reads the messages of one topic. One goroutine uses it, and closes it after any error. The
// next Reader then returns the messages that were not stored.
type Reader interface {
	// Fetch returns the next messages. If there are none, it returns an empty batch within a few seconds.
	Fetch(ctx context.Context, r Request) (Batch, error)
	// Ack notifies the broker that messages of the last batch are stored. Only outbox rows can be left out.
	Ack(ctx context.Context, stored []Message) error
	// Lag counts the unread messages. It also fails if the broker is down, which Fetch may not notice.
	Lag(ctx context.Context) (Lag, error)
	Close()
}

// Request limits a Fetch.
type Request struct {
	// Limit is the maximum number of messages. If it is 0, the reader stops asking its broker for
	// messages. It returns immediately, with any that it could only give back by a redelivery.
	Limit int
	// Sockets selects the rows of an outbox, by name.
	Sockets []string
}

// Batch is the result of a Fetch.
type Batch struct {
	Messages []Message
	// Position returns the position after the first n messages. It is nil if the broker tracks the
	// position itself.
	Position func(n int) []byte
	// Missed is the number of offsets that the broker deleted before they were read.
	Missed int64
}

// Message is a message that was read.
type Message struct {
	ID         string // as the broker shows it; may be empty
	Identity   string // equal in every delivery of this message, and of no other; empty if there is none
	Key        []byte // nil if there is none
	Headers    []Header
	Properties map[string]any // of RabbitMQ, as strings and numbers
	Time       time.Time      // zero if it is unknown
	Body       []byte
	Tombstone  bool   // the body is null, and not empty
	Repeated   bool   // the broker may have delivered it before
	Invalid    string // why it must become a dead letter
	Row        *Row   // set for the row of an outbox, whose idempotency key is Key
	Receipt    string // for Ack
}

// Header is a header of a message. Kafka allows repeated names and null values.
type Header struct {
	Name   string
	Value  []byte // nil if it is null
	Binary bool   // it is an SQS attribute of that type
}

// SortHeaders sorts headers by name, for brokers that do not order them.
func SortHeaders(all []Header) {
	slices.SortFunc(all, func(a, b Header) int { return cmp.Compare(a.Name, b.Name) })
}

// Row is a call in an outbox. Its values are JSON.
type Row struct {
	Socket                string
	Args, Kwargs, Options []byte
}

// Lag is the number of unread messages.
type Lag struct {
	Total int64
	Parts []PartLag
	// Uncommitted counts further messages, which an open transaction makes unreadable.
	Uncommitted int64
	// Warning describes a problem that does not stop the reader, such as a truncated log.
	Warning string
}

// PartLag is the lag of a Kafka partition, or of one socket's rows in an outbox.
type PartLag struct {
	Name        string
	Lag, Offset int64
}

// Publisher sends messages. One goroutine uses it, and closes it after any error.
type Publisher interface {
	// Publish returns when the broker has confirmed the messages. With an error, confirmed is the
	// number of messages before the first that failed.
	Publish(ctx context.Context, topic string, all []Outgoing) (confirmed int, err error)
	Close()
}

// Outgoing is a message to publish.
type Outgoing struct {
	ID      string // equal in every attempt
	Key     []byte // nil if there is none
	Headers []Header
	Body    []byte

	Tombstone  bool       // for Kafka
	Properties Properties // for RabbitMQ
}

// Properties are the AMQP properties that a publisher can set.
type Properties struct {
	MessageID       string `json:"message_id"`
	ContentType     string `json:"content_type"`
	ContentEncoding string `json:"content_encoding"`
	CorrelationID   string `json:"correlation_id"`
	ReplyTo         string `json:"reply_to"`
	Expiration      string `json:"expiration"`
	Type            string `json:"type"`
	UserID          string `json:"user_id"`
	AppID           string `json:"app_id"`
	DeliveryMode    uint8  `json:"delivery_mode"`
	Priority        uint8  `json:"priority"`
	Timestamp       int64  `json:"timestamp"` // Unix seconds
}

// The kinds of errors that callers handle.
var (
	ErrReopen    = errors.New("the topic has changed") // a new Reader can continue immediately
	ErrNoTopic   = errors.New("no such topic")         // or the broker cannot route a message
	ErrRejected  = errors.New("message rejected")      // the broker will never accept this message
	ErrForbidden = errors.New("address not allowed")   // for a restricted connection
)

type kindError struct {
	kind error
	text string
}

func (e kindError) Error() string { return e.text }
func (e kindError) Unwrap() error { return e.kind }

// Errorf returns an error of one of the kinds above.
func Errorf(kind error, format string, args ...any) error {
	return kindError{kind, fmt.Sprintf(format, args...)}
}
